using Microsoft.Extensions.Logging;
using Waverless.Functions.Calls;
using Waverless.Processes.Wire;

namespace Waverless.Functions;

/// <summary>Log messages that are sent to the node.</summary>
public sealed class LogTests
{
    [Fact]
    public async Task A_log_line_has_its_call_id_and_is_truncated_at_the_limit()
    {
        await using var host = await FunctionHost.StartAsync(functions =>
            functions.Add("log", call => Log(call, call.Text))
        );
        var text = new string('a', CallRequests.LogCharactersMax + 1);

        var entry = (await host.Node.CallAsync("log", text)).Log;

        Assert.Equal((7ul, Severity.Warning), (entry.Call, entry.Severity));
        Assert.Equal(text[1..], entry.Message);
    }

    [Fact]
    public async Task A_slow_node_causes_log_lines_to_be_dropped_but_not_the_response()
    {
        const int Lines = 1_000;
        var logged = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var line = new string('a', CallRequests.LogCharactersMax);
        await using var host = await FunctionHost.StartAsync(functions =>
            functions.Add("chatter", Chatter)
        );
        await host.Node.SendAsync(FakeNode.CallOf("chatter"));
        await logged.Task;

        var count = 0;
        Frame frame;
        while ((frame = await host.Node.ReadAsync()).BodyCase == Frame.BodyOneofCase.Log)
        {
            count++;
        }

        Assert.InRange(count, 1, Lines - 1);
        Assert.Equal("done", frame.Result.Body.ToStringUtf8());

        Payload Chatter(FunctionCall call)
        {
            for (var i = 0; i < Lines; i++)
            {
                Log(call, line);
            }

            logged.SetResult();
            return "done";
        }
    }

    [Fact]
    public async Task Large_frames_do_not_cause_a_line_to_be_dropped()
    {
        var logged = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var host = await FunctionHost.StartAsync(functions =>
            functions.Add("write", Write)
        );
        await host.Node.SendAsync(FakeNode.CallOf("write"));
        await logged.Task;

        Frame frame;
        do
        {
            frame = await host.Node.ReadAsync();
        } while (frame.BodyCase is not (Frame.BodyOneofCase.Log or Frame.BodyOneofCase.Result));

        Assert.Equal("behind", frame.Log?.Message);

        Payload Write(FunctionCall call)
        {
            for (var i = 0; i < 4; i++)
            {
                _ = call.SetAsync($"key{i}", new string('a', 900_000));
            }

            Log(call, "behind");
            logged.SetResult();
            return default;
        }
    }

    private static Payload Log(FunctionCall call, string text)
    {
        call.Log(LogLevel.Warning, text);
        return default;
    }
}
