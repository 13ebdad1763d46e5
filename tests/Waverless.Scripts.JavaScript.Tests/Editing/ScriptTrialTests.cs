using System.Net;
using System.Net.Sockets;
using Waverless.Invocations;
using Waverless.Scripts.Editing;

namespace Waverless.Scripts.JavaScript.Editing;

public sealed class ScriptTrialTests(EditingHost node) : IClassFixture<EditingHost>
{
    private const StringComparison Ordinal = StringComparison.Ordinal;

    [Theory]
    [InlineData("atomic")]
    [InlineData("immediate")]
    public async Task A_trial_reads_real_keys_and_commits_nothing(string commit)
    {
        await node.DeployAsync(
            commit,
            Script.JavaScript(
                """
                export const put = (_, { store }) => store.set('n', 40);
                export const get = (_, { store }) => store.get('n');
                """
            )
        );
        await node.Host.CallAsync($"{commit}/put");
        var draft = Script
            .JavaScript(
                """
                export function added() {}
                export async function add(more, { store, send, isDry }) {
                  console.log('adding', more);
                  await store.set('n', await store.get('n') + more);
                  await store.delete('old');
                  await send('added', { more });
                  return isDry();
                }
                """
            )
            .Configure("add", f => f.Sends("added").Set($"commit: {commit}"));

        var trial = await node.Scripts.TryAsync(commit, draft, "add", "2");

        Assert.Equal((null, "true"), (trial.Error, trial.Output));
        Assert.Equal("adding 2", Assert.Single(trial.Logs).Text);
        Assert.Equal(
            [("n", "42"), ("old", null)],
            trial.Writes.Select(write => (write.Key, write.Text))
        );
        Assert.Equal(
            [($"{commit}/added", """{"more":2}""")],
            trial.Messages.Select(one => (one.Function, one.Text))
        );
        Assert.Equal("40", await node.Host.CallAsync($"{commit}/get"));
    }

    [Fact]
    public async Task A_failed_trial_of_a_new_app_has_a_stack_and_bounded_logs()
    {
        var draft = Script.JavaScript(
            """
            export async function f(_, { store }) {
              await store.set('a', await store.get('b') ?? 1);
              for (let i = 0; i < 1100; i++) console.log(i);
              throw new Error('no stock');
            }
            """
        );

        var trial = await node.Scripts.TryAsync("unborn", draft, "f");

        Assert.Contains("no stock", trial.Error, Ordinal);
        Assert.Contains("app.js:4", trial.StackTrace, Ordinal);
        Assert.Equal(Replay.DraftLinesMax, trial.Logs.Count);
        Assert.Empty(trial.Writes);
        Assert.Null(await node.Host.Apps.FindAsync("unborn"));
    }

    [Theory]
    [InlineData("await fetch(url)")]
    [InlineData("await call('f')")]
    public async Task A_trial_refuses_effects_that_cannot_be_undone(string code)
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        var draft = Script
            .JavaScript($"export async function f(url, {{ call }}) {{ {code}; }}")
            .Configure(all => all.HttpOut($"{server.LocalEndpoint}"));

        var trial = await node.Scripts.TryAsync(
            "effects",
            draft,
            "f",
            $"\"http://{server.LocalEndpoint}/\""
        );

        Assert.Contains("dry run", trial.Error, Ordinal);
        Assert.False(server.Pending());
    }

    [Theory]
    [InlineData("export function f() { for (;;); }", "1", InvocationStatus.TimedOut)]
    [InlineData("export function g() {}", "1", InvocationStatus.NotFound)]
    [InlineData("export function f( {", "1", InvocationStatus.NotCallable)]
    [InlineData("export function f() {}", "123456", InvocationStatus.TooLarge)]
    public async Task A_trial_that_cannot_complete_returns_a_status(
        string source,
        string input,
        InvocationStatus status
    )
    {
        var draft = Script.JavaScript(source).WithManifest("limits: {timeout: 20ms, body: 5B}");

        Assert.Equal(status, (await node.Scripts.TryAsync("failing", draft, "f", input)).Status);
    }

    [Fact]
    public async Task Trials_above_the_limits_are_refused()
    {
        var draft = Script.JavaScript(
            "export const f = ms => new Promise(end => setTimeout(end, ms));"
        );
        using var stop = new CancellationTokenSource();
        var running = new List<Task>();
        for (var app = 0; running.Count < NodeScripts.TrialsMax; app++)
        {
            for (var i = 0; i < NodeScripts.TrialsPerAppMax; i++)
            {
                running.Add(
                    node.Scripts.TryAsync($"busy{app}", draft, "f", "50000", ct: stop.Token)
                );
            }

            Assert.Equal(InvocationStatus.Overloaded, await TryAsync($"busy{app}"));
        }

        Assert.Equal(InvocationStatus.Overloaded, await TryAsync("idle"));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(running));
        Assert.Equal(InvocationStatus.Completed, await TryAsync("busy0"));

        async Task<InvocationStatus> TryAsync(string app) =>
            (await node.Scripts.TryAsync(app, draft, "f", "0")).Status;
    }
}
