using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Waverless.Apps;
using Waverless.Hosting;
using Waverless.Invocations;

namespace Waverless.Scripts.JavaScript.Editing;

public sealed class EarlierScriptTests : IDisposable
{
    private const string Source = "export const run = (id) => typeof id;";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("waverless-");

    public void Dispose() => _folder.Delete(recursive: true);

    [FullRunFact]
    public async Task An_edit_of_a_script_that_an_earlier_release_has_stored_keeps_its_rules()
    {
        JavaScriptEngine.Require();
        using (var earlier = await StartAsync())
        {
            // The installer adds no file that names the rules.
            var files = new Dictionary<string, ReadOnlyMemory<byte>>
            {
                ["app.js"] = Encoding.UTF8.GetBytes(Source),
                ["app.yaml"] = "fns: { run: { rpc: } }"u8.ToArray(),
            };
            var manifest = ManifestReader.Parse("fns: { run: { rpc: } }", "app.yaml", "old")[0];
            await earlier
                .Services.GetRequiredService<AppInstaller>()
                .InstallAsync(AppPackage.Create(manifest, files), default);
            await earlier.StopAsync();
        }

        using var host = await StartAsync();
        var scripts = host.Services.GetRequiredService<IScripts>();
        var stored = await scripts.FindAsync("old");
        await host
            .Services.GetRequiredService<IApps>()
            .DeployAsync("old", stored!.Script.WithSource($"{Source} // edited"));

        Assert.Equal(
            "number",
            await host
                .Services.GetRequiredService<IFunctionInvoker>()
                .CallAsync<string>("old/run", 5L)
        );
        await host.StopAsync();
    }

    private async Task<IHost> StartAsync()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        ScriptTestHost.Configure(builder);
        builder.Configuration["Waverless:DataFolder"] = _folder.FullName;
        builder.Services.AddWaverless(node => node.AddScripts(scripts => scripts.AddJavaScript()));
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }
}
