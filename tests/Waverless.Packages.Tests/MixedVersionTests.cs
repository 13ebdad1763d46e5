namespace Waverless.Packages;

public sealed class MixedVersionTests(Feed feed)
{
    [DeepRunFact]
    public async Task A_package_of_another_version_fails_the_build()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The feed is built only on Linux.");
        var folder = Directory.CreateDirectory(Path.Combine(feed.Folder, "mixed")).FullName;

        // No feed has an old package, so the project adds the item that a restore would create for one.
        await File.WriteAllTextAsync(
            Path.Combine(folder, "mixed.csproj"),
            $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><TargetFramework>net10.0</TargetFramework></PropertyGroup>
              <ItemGroup>
                <PackageReference Include="Waverless.Hosting" Version="{feed.Version}" />
                <ResolvedCompileFileDefinitions Include="Waverless.Testing.dll"
                  NuGetPackageId="Waverless.Testing" NuGetPackageVersion="1.0.0" />
              </ItemGroup>
            </Project>
            """
        );

        var output = await feed.Commands.ExpectFailureAsync(folder, "dotnet", "build");

        Assert.Matches(@"have different versions: .*Waverless\.Testing 1\.0\.0", output);
    }
}
