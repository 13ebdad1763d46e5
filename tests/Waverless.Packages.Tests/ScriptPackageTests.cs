using System.Runtime.InteropServices;

namespace Waverless.Packages;

public sealed class ScriptPackageTests(Feed feed)
{
    private const string Program = """
        var builder = Host.CreateApplicationBuilder(args);
        builder.Services.AddWaverless(node =>
            node.UseMemory().AddScripts(scripts => scripts.AddJavaScript().Grant("price", () => 7)));
        using var host = builder.Build();
        await host.StartAsync();

        var rule = Script.JavaScript("export const total = async (n, { price }) => n * await price();");
        await host.Services.GetRequiredService<IApps>().DeployAsync("acme", rule);
        var functions = host.Services.GetRequiredService<IFunctionInvoker>();
        Console.WriteLine($"total {await functions.CallAsync<int>("acme/total", 6)}");
        await host.StopAsync();
        """;

    [DeepRunFact]
    public async Task One_package_runs_JavaScript_and_follows_the_build_properties()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The feed is built only on Linux.");
        var folder = Directory.CreateDirectory(Path.Combine(feed.Folder, "scripts")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "Program.cs"), Program);
        await File.WriteAllTextAsync(
            Path.Combine(folder, "host.csproj"),
            $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup>
                <TargetFramework>net10.0</TargetFramework>
                <RuntimeIdentifier>{RuntimeInformation.RuntimeIdentifier}</RuntimeIdentifier>
                <ImplicitUsings>enable</ImplicitUsings>
                <WaverlessImplicitUsings>enable</WaverlessImplicitUsings>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="Waverless.Scripts.JavaScript" Version="{feed.Version}" />
              </ItemGroup>
            </Project>
            """
        );

        await BuildAsync("enable");
        var output = await feed.Commands.RunAsync(
            folder,
            "dotnet",
            "enable/host.dll",
            $"--Waverless:Scripts:CacheFolder={Feed.Repository}/artifacts/script-cache"
        );
        Assert.Matches("total 42", output);
        await BuildAsync("disable");

        async Task BuildAsync(string readyToRun)
        {
            var site = Path.Combine(folder, readyToRun);
            await feed.Commands.RunAsync(
                folder,
                "dotnet",
                "build",
                "-warnaserror",
                "-o",
                site,
                $"-p:WaverlessReadyToRun={readyToRun}"
            );
            Assert.All(
                ["Waverless.Scripts", "Waverless.Scripts.JavaScript"],
                name =>
                    Assert.Equal(
                        readyToRun == "enable",
                        BuildPropertyTests.IsPrecompiled(site, name)
                    )
            );
        }
    }
}
