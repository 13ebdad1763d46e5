namespace Waverless.Packages;

public sealed class PackagedSampleTests(Feed feed)
{
    [DeepRunTheory]
    [InlineData("Extending", "Waverless.AspNetCore", "Waverless.Testing.Contracts")]
    [InlineData("Connectors", "Waverless.Mcp", "Waverless.RabbitMQ")]
    public async Task A_sample_passes_with_packages_outside_the_repository(
        string name,
        string first,
        string second
    )
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The feed is built only on Linux.");
        var samples = Path.Combine(Feed.Repository, "samples");
        var (source, folder) = (
            Path.Combine(samples, name),
            Path.Combine(feed.Folder, $"sample-{name}")
        );
        var apps = Directory
            .GetDirectories(source, "apps")
            .SelectMany(path => Directory.GetFiles(path, "*", SearchOption.AllDirectories));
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
            Path.Combine(folder, "sample.csproj"),
            $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup>
                <TargetFramework>net10.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
                <NoWarn>WVLEXP001</NoWarn>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="{first}" Version="{feed.Version}" />
                <PackageReference Include="{second}" Version="{feed.Version}" />
                <None Update="apps/**" CopyToOutputDirectory="PreserveNewest" />
              </ItemGroup>
            </Project>
            """
        );

        var output = await feed.Commands.RunAsync(folder, "dotnet", "run", "--", "--check");

        Assert.Contains("All steps passed.", output);
    }
}
