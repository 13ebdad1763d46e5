using Microsoft.Extensions.Logging;
using Waverless.Runtime;
using Waverless.Simulation;

namespace Waverless.Apps;

public sealed class AppLoaderTests
{
    [Fact]
    public async Task An_app_without_a_program_is_rejected_with_the_accepted_file_names()
    {
        var manifest = ManifestReader.Parse("fns: {hello: {rpc: }}", "app.yaml", "shop")[0];
        var version = new AppVersion(AppPackage.Create(manifest), null);

        var refused = await Assert.ThrowsAsync<AppRejectedException>(() =>
            new AppLoader(new AppCatalog(), []).LoadAsync(version, default)
        );

        Assert.Equal(AppRejectionCode.RuntimeMissing, refused.Code);
        Assert.Contains("app.jar, app, app.mjs, app.py", Assert.Single(refused.Reasons));
    }

    [Fact]
    public async Task Each_kind_of_warning_has_its_own_log_event_id()
    {
        var app = new TestApp("shop").Function("f", f => f.Rpc(), _ => Task.CompletedTask);
        app.With("f", function => function with { HttpOut = ["example.org"] });
        var runtime = new ScriptedRuntime();
        var version = runtime.Version(app);
        version = version with
        {
            Package = version.Package with
            {
                NameWarnings = ["a name"],
                SettingWarnings = ["a setting"],
            },
        };
        var log = new Events();

        await new AppLoader(new AppCatalog(), [runtime]) { Logger = log }.LoadAsync(
            version,
            default
        );

        Assert.Equal([1004, 1003, 1005], log.Found.Select(found => found.Id));
        Assert.Contains("a name", log.Found[0].Text, StringComparison.Ordinal);
        Assert.Contains("a setting", log.Found[1].Text, StringComparison.Ordinal);
        Assert.Contains("'http_out' for f.", log.Found[2].Text, StringComparison.Ordinal);
    }

    private sealed class Events : TextLog
    {
        public List<(int Id, string Text)> Found { get; } = [];

        protected override void Hear(LogLevel level, int id, string text, Exception? exception) =>
            Found.Add((id, text));
    }
}
