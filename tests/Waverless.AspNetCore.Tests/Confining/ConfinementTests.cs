using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Waverless.Apps;
using Waverless.Apps.Reading;
using Waverless.Hosting;
using Waverless.Hosting.Support;
using Waverless.Permissions;
using Waverless.Runtime;
using Waverless.Scripts;
using static Waverless.AspNetCore.Confining.ConfinedNode;

namespace Waverless.AspNetCore.Confining;

/// <summary>Includes the code of docs/guides/confinement.md.</summary>
public sealed class ConfinementTests
{
    private static readonly (string Setting, string Grant)[] Requests =
    [
        ("    calls: [billing/refund]", "Calls(\"billing/refund\")"),
        ("    calls: [prices/*]", "Calls(\"prices/*\")"),
        ("    sends: [prices/quote]", "Sends"),
        ("    kvs: {'@other/a': [get]}", "KeysOf"),
        ("    kvs: {'@other/a': [trigger_by_write]}", "KeysOf"),
        ("    http_out: ['*.example.org']", "Hosts"),
        ("    http.get: {call: indirect}", "Http"),
        ("    http.any:", "Http"),
        ("    partition: {header: Cookie}", "Headers"),
        ("    limited_by: [mail]", "NamedLimits"),
        ("    limits: {timeout: 31s}", "Timeout"),
        ("    limits: {concurrency: 65}", "Concurrency"),
        ("    limits: {queue: 2000}", "Scheduling"),
        ("    limits: {backlog_per_key: 9}", "Scheduling"),
        ("    affinity: {nodes: 1}", "Scheduling"),
        ("    tenants: across", "AllTenants"),
        ("secrets: [KEY]", "Secrets"),
        ("limits: {memory: 65MiB}", "Memory"),
        ("limits: {body: 17MiB}", "Body"),
        ("wasi: {temp: 65MiB}", "Memory"),
        ("quota: {bytes: 11MiB}", "Storage"),
        ("partition: 2", "Partitions"),
        ("scheduler: locality", "Scheduling"),
    ];

    [Fact]
    public void Every_manifest_key_is_classified()
    {
        string[] rejected = ["tool", "drain", "every_node", "split", "gather"];
        Assert.Equal(
            ManifestKeys.App.Union(ManifestKeys.Function).Union(ManifestKeys.FunctionV1).Order(),
            ConfinementCheck.KnownKeys.Concat(rejected).Order()
        );

        // A new key in these mappings needs a decision in ConfinementCheck too.
        Assert.Equal(
            "memory timeout concurrency queue body backlog_per_key args clean_env temp writable_files "
                + "bytes keys output call answer respond_async paths stream header route",
            string.Join(
                ' ',
                ManifestKeys
                    .Limits.Concat(ManifestKeys.Wasi)
                    .Concat(ManifestKeys.Quota)
                    .Concat(ManifestKeys.HttpCall)
                    .Concat(ManifestKeys.PartitionHome)
            )
        );
    }

    [Fact]
    public async Task A_manifest_is_rejected_with_its_line_until_the_host_grants_the_setting()
    {
        await using var node = await StartAsync(waverless =>
        {
            Confine(waverless);
            waverless.ConfineApps(
                app => app == "tenant-b",
                allow =>
                    allow
                        .Calls("*/*")
                        .Sends("prices/*")
                        .KeysOf("other")
                        .Hosts("*.example.org")
                        .Http()
                        .Headers("cookie")
                        .NamedLimits("mail")
                        .Timeout(TimeSpan.FromMinutes(1))
                        .Concurrency(65)
                        .Scheduling()
                        .AllTenants()
                        .Secrets("KEY")
                        .Memory(65 << 20)
                        .Body(17 << 20)
                        .Storage(11 << 20)
                        .Partitions(2)
            );
        });
        var loader = node.Services.GetRequiredService<Waverless.Nodes.Node>().Deployer.Loader;
        foreach (var (setting, grant) in Requests)
        {
            var source = Module($"fns:\n  run:\n    rpc:\n{setting}\n");
            var message = await node.RejectAsync(source);

            Assert.Contains("app.yaml(4,", message);
            Assert.Contains($"allow.{grant}", message);
            var granted = await source.ReadAsync("tenant-b", PackageLimits.Default, default);
            Assert.NotNull(loader.Confine(new(granted, null)).Package.Manifest.Confinement);
        }

        Assert.Contains(
            "allow.Timeout",
            await node.RejectAsync(Module("tenant-a: {run: {limits: {timeout: 1h}}}"))
        );
        Assert.Contains(
            "allow.Concurrency(80)",
            await node.RejectAsync(
                Module("limits: {concurrency: 40}\nfns: {a: {rpc: }, b: {limits: {queue: 1}}}")
            )
        );
    }

    [Fact]
    public async Task Unset_limits_take_the_values_of_the_host()
    {
        await using var node = await StartAsync(w =>
            w.ConfineUploadedApps(allow => allow.Memory(1 << 20).Concurrency(8).Storage(500, 5))
        );

        var app = await node.DeployAsync(
            Module("quota: {keys: 3}\nfns: {run: {rpc: }, one: {rpc: , limits: {concurrency: 1}}}")
        );

        Assert.Equal(new() { Bytes = 500, Keys = 3 }, app.Quota);
        Assert.Equal(new() { Memory = 1 << 20, Concurrency = 7 }, app.Functions[0].Limits);
    }

    [Fact]
    public async Task An_upload_needs_a_sandbox_and_a_name_of_its_own()
    {
        await using var node = await StartAsync(w => w.ConfineUploadedApps(_ => { }));

        foreach (var file in "app app.mjs app.py app.jar app.dll".Split(' '))
        {
            Assert.Contains("has no sandbox", await node.RejectAsync(Files(Rpc, file, [0])));
        }

        Assert.Contains("an app of the host", await node.RejectAsync(Module(Rpc), "prices"));
        Assert.Equal("7", await node.RunAsync("prices/quote"));
    }

    [Fact]
    public async Task A_module_reaches_only_granted_functions()
    {
        await using var node = await StartAsync(Confine);

        Assert.Equal(
            "7",
            await node.RunAsync(
                Caller("fns: {run: {rpc: , calls: [prices/quote]}}", "prices/quote")
            )
        );
        Assert.Contains("allow.Calls", await node.RunAsync(Caller(Rpc, "billing/refund")));
        Assert.Contains("allow.Calls", await node.RunAsync(Caller(Rpc, "billing/absent")));
        Assert.Contains(
            "'sends'",
            await node.RunAsync(Module(Rpc, "billing/Refund", Import("send", 0, 0, 14, 0, 0, 0, 0)))
        );
        Assert.Contains(
            "allow.Scheduling",
            await node.RunAsync(
                Module(
                    "fns: {run: {messages: , sends: [run]}}",
                    "run" + Field(22, "b"),
                    Import("send", 0, 0, 3, 0, 0, 3, 9)
                )
            )
        );
    }

    [Fact, ExpectsLog(Faults.Functions)]
    public async Task Calls_to_other_apps_must_be_declared()
    {
        await using var node = await StartAsync(w =>
            w.AddFunction("a/none", QuoteAsync)
                .AddFunction("a/built", QuoteAsync, f => f.Calls("pri*/quote"))
                .AddFunction(
                    "a/marked",
                    [Calls("prices/quote")]
                    (FunctionContext c) => QuoteAsync(c)
                )
                .AddFunction("prices/own", QuoteAsync)
        );
        const string Declared = "fns: {run: {rpc: , calls: [prices/quote]}}";

        Assert.Contains("[Calls(\"prices/quote\")]", await node.RunAsync("a/none"));
        Assert.Equal("7", await node.RunAsync("a/built"));
        Assert.Equal("7", await node.RunAsync("a/marked"));
        Assert.Equal("7", await node.RunAsync("prices/own"));
        Assert.Equal("7", await node.RunAsync(Caller(Declared, "prices/quote")));
        Assert.Contains("'calls'", await node.RunAsync(Caller(Declared, "billing/refund")));
        Assert.Contains("'calls'", await node.RunAsync(Caller(Rpc, "prices/quote")));
    }

    [Fact, ExpectsLog(Faults.Functions)]
    public async Task A_module_cannot_use_the_cookies_or_the_origin_of_the_host()
    {
        await using var node = await StartAsync(w =>
            w.ConfineApps(App, allow => allow.Http().Headers("X-Signature"))
        );
        node.Client.DefaultRequestHeaders.Add("Cookie", "session=private");
        node.Client.DefaultRequestHeaders.Add("X-Signature", "granted");
        const string Get = "fns: {run: {http.get: {call: indirect}}}";
        const string Cgi = "fns: {run: {http.get: {call: indirect, answer: cgi}}}";

        foreach (var first in new[] { "", "(drop (call $flush))" })
        {
            using var page = await GetAsync(
                Module(Get, "", first + Import("field", 0, 37, 0, 999))
            );
            var headers = await page.Content.ReadAsStringAsync();
            Assert.Contains("granted", headers);
            Assert.DoesNotContain("private", headers);
            Assert.Equal(["sandbox"], page.Headers.GetValues("Content-Security-Policy"));
        }

        AppSource[] setters =
        [
            Module(Get, Field(36, "set-cookie") + Field(2, "a=b"), Import("start", 200, 0, 29)),
            Module(Cgi, @"set-cookie: a=b\n\n", "i32.const 17"),
        ];
        foreach (var setter in setters)
        {
            using var refused = await GetAsync(setter);
            Assert.False(refused.IsSuccessStatusCode);
            Assert.False(refused.Headers.Contains("Set-Cookie"));
        }

        async Task<HttpResponseMessage> GetAsync(AppSource source)
        {
            await node.DeployAsync(source);
            return await node.Client.GetAsync(new Uri($"{App}/run", UriKind.Relative));
        }
    }

    [FullRunFact, ExpectsLog(LogId.UploadNotLoaded)]
    public async Task A_stored_version_that_exceeds_a_newer_rule_does_not_run()
    {
        using var folder = new TempFolder();
        await using (var before = await StartAsync(UseFolder))
        {
            await before.DeployAsync(Module("fns: {run: {rpc: , calls: [billing/refund]}}"));
        }

        await using var node = await StartAsync(w =>
        {
            UseFolder(w);
            Confine(w);
        });

        var health = await node
            .Services.GetRequiredService<HealthCheckService>()
            .CheckHealthAsync(check => check.Tags.Contains("ready"));
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains(App, string.Concat(health.Entries.Values.Select(one => one.Description)));
        Assert.Equal(
            "7",
            await node.RunAsync(
                Caller("fns: {run: {rpc: , calls: [prices/quote]}}", "prices/quote")
            )
        );
        var refused = await Assert.ThrowsAnyAsync<Exception>(() =>
            node.Services.GetRequiredService<IApps>().RollBackAsync(App)
        );
        Assert.Contains("allow.Calls", refused.Message);

        void UseFolder(IWaverlessBuilder w) =>
            w.Configure(options => options.DataFolder = folder.Path);
    }

    [FullRunFact]
    public async Task Scripts_and_their_drafts_have_the_same_rules_but_grants_do_not()
    {
        JavaScriptEngine.Require();
        await using var node = await StartAsync(w =>
            w.ConfineApps(App, allow => allow.Calls("billing/*").Concurrency(4))
                .AddScripts(scripts => scripts.AddJavaScript().Grant("quote", QuoteAsync))
        );
        var drafts = node.Services.GetRequiredService<IScripts>();
        var script = Script
            .JavaScript(
                """
                export const run = async (_, c) => [
                  await c.call('prices/quote').catch(e => e.message.includes('may not call')),
                  await c.call('billing/refund'),
                  await c.quote(),
                ].join();
                """
            )
            .Configure(f => f.Timeout(TimeSpan.FromSeconds(30)));
        var greedy = script.Configure(f => f.HttpOut("example.org"));

        Assert.Contains("true,refunded,7", await node.RunAsync(script));
        var problem = Assert.Single((await drafts.CheckAsync(App, greedy)).Errors);
        Assert.Contains("allow.Hosts", problem.Message);
        Assert.Equal([problem], (await drafts.TryAsync(App, greedy, "run")).Errors);
    }

    [FullRunFact]
    public async Task A_redeployed_script_keeps_its_restrictions()
    {
        JavaScriptEngine.Require();
        await using var node = await StartAsync(w =>
            w.AddScripts(scripts => scripts.AddJavaScript())
        );
        var script = Script.JavaScript("export const run = () => 1;");
        await node.DeployAsync(
            script.Configure(f => f.NoKeys().Concurrency(2).OnSet("a").HttpOut("example.org"))
        );

        var kept = (await node.DeployAsync(script)).Functions[0];

        Assert.Equal(2, kept.Limits.Concurrency);
        Assert.Empty(kept.Kvs);
        Assert.Empty(kept.Triggers);
        Assert.Empty(kept.HttpOut);
        Assert.Single((await node.DeployAsync(script.ResetSettings())).Functions[0].Kvs);
    }

    private static async Task<string> QuoteAsync(FunctionContext context) =>
        (await context.CallAsync("prices/quote")).Text;

    private static void Confine(IWaverlessBuilder waverless) =>
        waverless.ConfineApps(
            "tenant-*",
            allow => allow.Calls("prices/quote").Hosts("api.example.org").Storage(10 << 20)
        );
}
