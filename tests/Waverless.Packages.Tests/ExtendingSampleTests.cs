namespace Waverless.Packages;

public sealed class ExtendingSampleTests(Feed feed)
{
    [DeepRunFact]
    public async Task The_sample_passes_with_packages_outside_the_repository()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The feed is built only on Linux.");
        var samples = Path.Combine(Feed.Repository, "samples");
        var (source, folder) = (
            Path.Combine(samples, "Extending"),
            Path.Combine(feed.Folder, "extending")
        );
        var apps = Directory.GetFiles(
            Path.Combine(source, "apps"),
            "*",
            SearchOption.AllDirectories
        );
        foreach (var file in Directory.GetFiles(source, "*.cs").Concat(apps))
        {
            var target = Path.Combine(folder, Path.GetRelativePath(source, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }

        File.Copy(
            Path.Combine(samples, "Shared", "LogCheck.cs"),
            Path.Combine(folder, "LogCheck.cs")
        );
        await File.WriteAllTextAsync(
            Path.Combine(folder, "extending.csproj"),
            $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup>
                <TargetFramework>net10.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="Waverless.AspNetCore" Version="{feed.Version}" />
                <PackageReference Include="Waverless.Testing.Contracts" Version="{feed.Version}" />
                <None Update="apps/**" CopyToOutputDirectory="PreserveNewest" />
              </ItemGroup>
            </Project>
            """
        );

        var output = await feed.Commands.RunAsync(folder, "dotnet", "run", "--", "--check");

        Assert.Contains("All steps passed.", output);
    }
}
