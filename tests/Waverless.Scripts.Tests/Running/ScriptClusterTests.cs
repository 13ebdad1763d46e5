using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Functions;
using Waverless.History;
using Waverless.Hosting.Views;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Nodes;
using Waverless.Scripts.Languages;
using Waverless.Serialization;

namespace Waverless.Scripts.Running;

/// <summary>Limits and masks of scripts hold on a node that has not seen the earlier calls.</summary>
public sealed class ScriptClusterTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("waverless-").FullName;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [FullRunFact]
    [ExpectsLog(Faults.Peers)]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task The_backlog_limit_counts_the_partitions_of_other_nodes()
    {
        const string Manifest = """
            fns:
              one: {rpc: , sends: [sink], affinity: {tags: [n1]}}
              two: {rpc: , sends: [sink], affinity: {tags: [n2]}}
              sink: {messages: }
            """;
        const string Source = """
            export async function one(count, { send }) {
              while (count-- > 0) await send("sink", new Uint8Array(250000), { delay: 1e8 });
            }
            export const two = one, sink = () => {};
            """;
        var pair = new ScriptPair(_folder);
        await using var first = await StartAsync(pair, 1);
        await using var second = await StartAsync(pair, 2);

        // Only one of the nodes owns each app.
        foreach (var (app, sender, other) in new[] { ("a", "one", "two"), ("b", "two", "one") })
        {
            await first.DeployAsync(app, Manifest, ("app.js", Source));
            await first.CallAsync($"{app}/{sender}", "3");
            await first.CallAsync($"{app}/{sender}", "1");
            foreach (var function in new[] { sender, other })
            {
                var result = await first.InvokeAsync($"{app}/{function}", "1");
                Assert.Equal(InvocationStatus.QuotaExceeded, result.Status);
            }
        }
    }

    [FullRunFact]
    [ExpectsLog(Faults.Peers)]
    public async Task A_call_without_input_names_the_sensitive_fields_of_its_result()
    {
        var pair = new ScriptPair(_folder);
        await using var first = await StartAsync(pair, 1);
        await using var second = await StartAsync(pair, 2);
        await first.DeployAsync(
            "a",
            "fns: {card: {rpc: , affinity: {tags: [n2]}}}",
            ("app.js", "export const card = () => ({ number: '41114111' });")
        );
        ScriptPeer.Of(CatalogOf(first), new("a", "card")).Expect(WebJson.TypeOf(new Card("")));

        await first.CallAsync("a/card");

        Assert.True(SensitiveFields.Of(CatalogOf(second), new("a", "card"))?.Contains("number"));
    }

    [Fact]
    public async Task The_result_of_a_job_is_masked_after_a_restart()
    {
        var language = new EchoLanguage();
        string id;
        await using (var before = await language.StartHostAsync(folder: _folder))
        {
            await before.DeployEchoAsync("a");
            var jobs = before.Services.GetRequiredService<IJobs>();
            id = await jobs.EnqueueJsonAsync("a/echo", new Card("41114111"), ct: Ct);
            await jobs.WaitAsync(id, Ct);
        }

        await using var host = await language.StartHostAsync(folder: _folder);
        var job = (await host.Services.GetRequiredService<IJobs>().WaitAsync(id, Ct))!;

        Assert.Equal("41114111", job.Result!.Value.ReadJson<Card>()!.Number);
        Assert.Equal(
            """{"number":"***"}""",
            Encoding
                .UTF8.GetString(JobMask.Apply(CatalogOf(host), job).Result!.Value.Body.Span)
                .Trim()
        );
    }

    [Theory, InlineData(1), InlineData(1_000_000)]
    public async Task A_continuation_receives_sensitive_text_unchanged_and_hides_it(int quotes)
    {
        var text = "4111 é\n" + new string('"', quotes);
        await using var host = await ScriptTestHost.StartAsync(
            scripts => scripts.Services.AddSingleton<IScriptLanguage>(new EchoLanguage()),
            node =>
                node.AddFunction(
                    "bank/issue",
                    () => text,
                    f => f.OnMessage().Sensitive("$response")
                )
        );
        await host.DeployEchoAsync("a");
        var jobs = host.Services.GetRequiredService<IJobs>();

        var id = await jobs.EnqueueAsync("bank/issue", default, new() { Then = "a/echo" }, Ct);
        var next = (await jobs.WaitAsync((await jobs.WaitAsync(id, Ct))!.ContinuedBy!, Ct))!;

        Assert.True(next.State == JobState.Succeeded, next.Error);
        Assert.Equal(text, next.Result?.ReadJson<string>());
        Assert.Equal(["$payload"], SensitiveFields.Of(CatalogOf(host), next.Function)!.Names);
    }

    [Theory]
    [InlineData("application/json")]
    [InlineData("application/vnd.card+json")]
    public async Task A_continuation_has_the_sensitive_fields_of_the_result_that_it_receives(
        string type
    )
    {
        await using var host = await ScriptTestHost.StartAsync(
            scripts => scripts.Services.AddSingleton<IScriptLanguage>(new EchoLanguage()),
            node =>
                node.AddFunction(
                    "bank/issue",
                    () => new Card("41114111"),
                    f => f.OnMessage().ContentType(type)
                )
        );
        await host.DeployEchoAsync("a");
        var jobs = host.Services.GetRequiredService<IJobs>();

        var id = await jobs.EnqueueAsync("bank/issue", default, new() { Then = "a/echo" }, Ct);
        var next = (await jobs.WaitAsync((await jobs.WaitAsync(id, Ct))!.ContinuedBy!, Ct))!;

        Assert.Equal("41114111", next.Result!.Value.ReadJson<Card>()!.Number);
        Assert.Equal(
            "***",
            JobMask.Apply(CatalogOf(host), next).Result!.Value.ReadJson<Card>()!.Number
        );
    }

    [Fact]
    public void A_message_that_has_never_run_has_the_sensitive_fields_of_its_sender()
    {
        var record = new EventRecord
        {
            Kind = EventKind.Message,
            Payload = ScriptMarks.AddSensitive("{}"u8, ["number"]),
        };

        Assert.True(SensitiveInput.FieldsOf(null, record, null)?.Contains("number"));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static CatalogSnapshot CatalogOf(ScriptTestHost host) =>
        host.Services.GetRequiredService<Node>().Catalog.Current;

    private static Task<ScriptTestHost> StartAsync(ScriptPair pair, int id)
    {
        JavaScriptEngine.Require();
        return ScriptTestHost.StartAsync(
            scripts =>
                scripts.AddJavaScript().Configure(options => options.BacklogBytesMax = 1 << 20),
            settings: pair.SettingsOf(id)
        );
    }

    private sealed record Card([Sensitive] string Number);
}
