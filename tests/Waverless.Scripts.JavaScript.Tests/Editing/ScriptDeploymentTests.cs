using System.Text.Json;
using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.Scripts.JavaScript.Editing;

public sealed class ScriptDeploymentTests(EditingHost node) : IClassFixture<EditingHost>
{
    private const StringComparison Ordinal = StringComparison.Ordinal;

    [Fact]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task A_script_without_a_manifest_gets_only_its_own_keys()
    {
        var manifest = await node.DeployAsync(
            "plain",
            Script
                .JavaScript("export { countUp } from './lib/count.js';")
                .WithFile(
                    "lib/count.js",
                    """
                    export async function countUp(key, { store }) {
                      await store.set(key, (await store.get(key) ?? 0) + 1);
                      return store.get(key);
                    }
                    """
                )
        );

        Assert.Equal("1", await node.Host.CallAsync("plain/count_up", "\"a/b c\""));
        Assert.Equal("2", await node.Host.CallAsync("plain/count_up", "\"a/b c\""));
        Assert.Equal(
            InvocationStatus.PermissionDenied,
            (await node.Host.InvokeAsync("plain/count_up", "\"@other/a\"")).Status
        );
        var function = Assert.Single(manifest.Functions);
        Assert.True(function is { Http: [], HttpOut: [], Sends: [], Commit: CommitMode.Atomic });
        Assert.Equal(new ScriptOptions().Concurrency, function.Limits.Concurrency);
    }

    [Fact]
    public async Task Exports_can_have_names_that_are_words_of_yaml_or_the_manifest()
    {
        string[] names = ["1e3", "event", "fns", "limits", "null", "true"];

        var manifest = await node.DeployAsync("words", Exporting(names));

        Assert.Equal(names, manifest.Functions.Select(function => function.Name));
        Assert.Equal("1", await node.Host.CallAsync("words/null"));
    }

    [Theory]
    [InlineData("a:\n    http_out: [example.org]\n  b")]
    [InlineData("*")]
    [InlineData("$price")]
    public async Task An_export_with_an_invalid_name_is_rejected(string name) =>
        Assert.Contains(
            "The name of the export",
            (await node.RejectedAsync("odd", Exporting(name))).Message,
            Ordinal
        );

    [Theory]
    [InlineData("app.yaml")]
    [InlineData("app.template.yaml")]
    [InlineData("app.mjs")]
    [InlineData("app")]
    public async Task A_source_file_cannot_be_a_manifest_or_another_program(string path) =>
        Assert.Equal(
            path,
            (await node.RejectedAsync("reserved", Exporting("f").WithFile(path, "x"))).File
        );

    [Fact]
    public async Task Settings_of_one_function_override_the_settings_of_all()
    {
        const string Odd = "a\"\\\n: #ü😀\t\u2028";
        var script = Exporting("one", "two")
            .Configure(
                "one",
                f =>
                    f.OnSet("in/{}")
                        .OnDelete("old/{}")
                        .Keys("out/{}", KeyOperations.Set)
                        .Concurrency(2)
                        .Http(HttpVerb.Put)
                        .Timer("0 3 * * *")
                        .HttpOut()
            )
            .Configure(all =>
                all.NoKeys()
                    .Timeout(TimeSpan.FromSeconds(7))
                    .Memory(32 << 20)
                    .HttpOut("*.example.org")
                    .Config("odd", Odd)
                    .Set("quota: {keys: 5}")
            );

        var manifest = await node.DeployAsync("settings", script);

        var (one, two) = (manifest.Find("one")!, manifest.Find("two")!);
        Assert.Equal(two.Limits with { Concurrency = 2 }, one.Limits);
        Assert.True(two.Limits is { Timeout.TotalSeconds: 7, Memory: 32 << 20 });
        Assert.True(
            one is { Http: [{ Verb: HttpVerb.Put }], Timer: not null, HttpOut: [], Rpc: true }
        );
        Assert.True(two is { Kvs: [], Triggers: [], Http: [], HttpOut: ["*.example.org"] });
        Assert.Equal(
            ["Delete old/{}", "Set in/{}"],
            one.Triggers.Select(on => $"{on.Kind} {on.Pattern}")
        );
        Assert.Equal("out/{}", Assert.Single(one.Kvs, grant => grant.Operations != 0).Pattern.Text);
        Assert.Equal(Odd, two.Config["odd"]);
        Assert.Equal(5, manifest.Quota!.Keys);
    }

    [Fact]
    public async Task An_edit_keeps_the_settings_and_follows_the_exports()
    {
        await node.DeployAsync(
            "edited",
            Exporting("a", "b").Configure(all => all.NoKeys()).Configure("b", f => f.Timer("1d"))
        );

        var without = Exporting("a", "c").KeepSettings();
        Assert.Single((await node.Scripts.CheckAsync("edited", without)).Warnings);
        Assert.True(
            (await node.DeployAsync("edited", without)).Functions
                is [{ Name: "a" }, { Name: "c", Kvs: [] }]
        );

        var stored = await node.Scripts.FindAsync("edited");
        Assert.Equal(stored!.Version, await node.Host.DeployAsync("edited", stored.Script));
        var again = await node.DeployAsync(
            "edited",
            stored.Script.WithSource(Exporting("b").Source!)
        );
        Assert.NotNull(Assert.Single(again.Functions).Timer);
        Assert.Equal(
            without.Source,
            (await node.Scripts.FindAsync("edited", stored.Version))!.Script.Source
        );
        Assert.Null((await node.DeployAsync("edited", Exporting("b"))).Functions[0].Timer);
    }

    [Fact]
    public async Task A_manifest_that_lists_its_functions_exposes_no_other_export()
    {
        var script = Exporting("a", "b").WithManifest("fns:\n  a:\n    rpc:\n");

        var manifest = await node.DeployAsync("listed", script.Configure(all => all.Timer("1d")));

        Assert.True(manifest.Functions is [{ Name: "a", Kvs: [], Timer: not null }]);
    }

    [Fact]
    public async Task Errors_have_positions_and_leave_the_active_version_running()
    {
        var good = Exporting("f", "g");
        await node.DeployAsync("errors", good);

        Assert.True(
            await node.RejectedAsync("errors", good.WithSource("\nlet a = ;"))
                is ("app.js", 2, > 0, _)
        );
        Assert.True(
            await node.RejectedAsync("errors", good.WithSource("\n'\ud800'")) is ("app.js", 2, 2, _)
        );
        Assert.True(
            await node.RejectedAsync("errors", good.WithManifest("fns:\n  '*':\n    kvz:"))
                is ("app.yaml", 3, 5, _)
        );
        Assert.Contains(
            "does not export 'ff'",
            (await node.RejectedAsync("errors", good.Configure("ff", f => f.NoKeys()))).Message,
            Ordinal
        );
        Assert.Contains(
            "AddCSharp()",
            (await node.RejectedAsync("errors", Script.CSharp(""))).Message,
            Ordinal
        );
        Assert.Equal("1", await node.Host.CallAsync("errors/f"));
    }

    [Fact]
    public async Task Only_one_of_several_edits_of_a_version_is_deployed()
    {
        var first = await node.Host.DeployAsync("race", Exporting("f").Replacing(null));

        var failures = await Task.WhenAll(
            Enumerable
                .Range(0, 4)
                .Select(async i =>
                    await Record.ExceptionAsync(() =>
                        node.DeployAsync("race", Exporting($"f{i}").Replacing(first))
                    )
                )
        );

        Assert.Single(failures, failure => failure is null);
        Assert.Equal(
            3,
            failures.Count(one =>
                one is AppOperationException { Error: AppOperationError.VersionChanged }
            )
        );
    }

    private static Script Exporting(params string[] names)
    {
        var exports = names.Select(name => $"f as \"{JsonEncodedText.Encode(name)}\"");
        return Script.JavaScript($"const f = () => 1; export {{ {string.Join(", ", exports)} }};");
    }
}
