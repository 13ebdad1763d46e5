namespace Waverless.Packages;

/// <summary>The build targets keep what a project has set for the files of its apps.</summary>
public sealed class AppFolderTests(Feed feed)
{
    private static readonly string[] Apps = ["included", "updated", "content", "private", "plain"];

    /// <summary>
    /// Projects of the first release had to copy their apps themselves. Later projects set nothing, like
    /// the app <c>plain</c>. One project contains all variants, because each build takes seconds.
    /// </summary>
    [DeepRunFact]
    public async Task Projects_of_all_releases_copy_and_publish_their_apps()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The feed is built only on Linux.");
        var folder = Path.Combine(feed.Folder, "copies");
        foreach (var app in Apps)
        {
            await WriteAsync(folder, $"apps/{app}/app.yaml", "");
            await WriteAsync(folder, $"apps/{app}/data.json", "{}");
            await WriteAsync(folder, $"apps/{app}/Guest.cs", "This is not compiled.");
        }

        await WriteAsync(folder, "apps/plain/obj/project.assets.json", "{}");
        await WriteAsync(folder, "apps/plain/Contract.cs", "record Contract;");
        await WriteAsync(folder, "Program.cs", "System.Console.WriteLine(new Contract());");
        await WriteAsync(
            folder,
            "copies.csproj",
            $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup>
                <TargetFramework>net10.0</TargetFramework>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="Waverless.AspNetCore" Version="{feed.Version}" />
                <None Include="apps/included/**" CopyToOutputDirectory="PreserveNewest" />
                <None Update="apps/updated/**" CopyToOutputDirectory="Always" />
                <Content Include="apps/content/app.yaml" CopyToOutputDirectory="PreserveNewest" />
                <None Update="apps/private/app.yaml" CopyToPublishDirectory="Never" />
                <Compile Remove="apps/plain/Contract.cs" />
                <Compile Include="apps/plain/Contract.cs" />
              </ItemGroup>
            </Project>
            """
        );

        await feed.Commands.RunAsync(folder, "dotnet", "publish", "-o", "site");

        var output = Path.Combine(folder, "bin", "Release", "net10.0");
        var site = Path.Combine(folder, "site");
        Assert.Equal(["included", "updated", "content"], AppsWith(output, "app.yaml"));
        Assert.Contains("updated", AppsWith(output, "data.json"));
        Assert.Equal(["included", "updated", "content", "plain"], AppsWith(site, "app.yaml"));
        Assert.Equal(Apps, AppsWith(site, "data.json"));
        Assert.Empty(AppsWith(site, "obj/project.assets.json"));
    }

    private static string[] AppsWith(string folder, string file) =>
        Array.FindAll(Apps, app => File.Exists(Path.Combine(folder, "apps", app, file)));

    private static Task WriteAsync(string folder, string name, string text)
    {
        var path = Path.Combine(folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        return File.WriteAllTextAsync(path, text);
    }
}
