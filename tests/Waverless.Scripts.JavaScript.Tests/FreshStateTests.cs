using Waverless.Scripts.JavaScript.Running;

namespace Waverless.Scripts.JavaScript;

[Collection(nameof(JavaScriptNode))]
[ExpectsLog(LogId.FunctionThrew)]
public sealed class FreshStateTests(JavaScriptNode node)
{
    [Fact]
    public async Task Top_level_code_runs_once_and_calls_leave_no_state()
    {
        var app = await node.DeployAsync(
            """
            console.log("top-level code ran");
            let calls = 0;
            export function run() {
              const seen = [++calls, globalThis.left ?? 0, {}.left ?? 0];
              globalThis.left = Object.prototype.left = 1;
              return seen;
            }
            """
        );
        var lines = node.Host.Lines.Count;

        Assert.Equal("[1,0,0]", await app.CallAsync("run"));
        Assert.Equal("[1,0,0]", await app.CallAsync("run"));
        Assert.DoesNotContain(
            node.Host.Lines.Skip(lines),
            line => line.Contains("top-level code ran", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("export const run = () => Math.random();")]
    [InlineData("const value = Math.random(); export const run = () => value;")]
    [InlineData("const value = crypto.randomUUID(); export const run = () => value;")]
    [InlineData(
        "const value = Date.now(); while (Date.now() === value); export const run = () => value;"
    )]
    [InlineData(
        "export function run() { while (performance.now() < 2); return performance.timeOrigin; }"
    )]
    public async Task Time_and_randomness_differ_between_calls(string source)
    {
        var app = await node.DeployAsync(source);

        Assert.NotEqual(await app.CallAsync("run"), await app.CallAsync("run"));
    }

    [Fact]
    public async Task Top_level_code_with_many_timers_continues_only_in_a_call()
    {
        var app = await node.DeployAsync(
            $$"""
            for (let i = 0; i <= {{PreparationHost.TimersMax}}; i++) await new Promise((r) => setTimeout(r));
            export function run() {}
            throw new Error("late");
            """
        );

        Assert.Contains(
            "Error: late",
            (await app.InvokeAsync("run")).Error,
            StringComparison.Ordinal
        );
    }
}
