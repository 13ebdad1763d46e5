using System.Diagnostics;
using System.Reflection;
using Waverless.Processes.Wire;

namespace Waverless.Functions;

/// <summary>The end of a function process, and its heartbeats until then.</summary>
public sealed class ProcessTests : IDisposable
{
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(60);
    private static readonly string _program = typeof(ProcessTests)
        .Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .Single(item => item.Key == "FunctionProcess")
        .Value!;

    private readonly FakeNode _node = new();

    [Fact]
    public async Task A_drained_process_finishes_its_calls_and_exits_with_code_0()
    {
        using var process = Start(_node.SocketPath);
        var hello = await _node.MeetAsync();
        await _node.SendAsync(
            FakeNode.CallOf("get", "a"),
            new Frame { Drain = new Drain() },
            new Frame { Id = 3, Ping = new Ping() }
        );
        var (first, second) = (await _node.ReadAsync(), await _node.ReadAsync());
        var asked = first.Get is null ? second : first;
        await _node.SendAsync(new Frame { Id = asked.Id, Got = new GetReply() });

        Assert.Equal((uint)process.Id, hello.Pid);
        Assert.Equal("none", (await _node.ReadAsync()).Result.Body.ToStringUtf8());
        await Assert.ThrowsAsync<EndOfStreamException>(_node.ReadAsync);
        Assert.Equal(0, await ExitCodeAsync(process));
    }

    [Fact]
    public async Task A_host_drained_during_startup_finishes_starting_and_then_stops()
    {
        await using var host = await FunctionHost.StartAsync(
            functions => functions.Add("sell", _ => "sold"),
            whileStarting: async (node, ct) =>
            {
                await node.SendAsync(
                    new Frame { Drain = new Drain() },
                    new Frame { Id = 3, Ping = new Ping() }
                );
                await node.ReadAsync();

                // Waits long enough to detect an early stop, which would throw an exception.
                await Task.Delay(200, ct);
            }
        );

        await host.WaitForEndAsync();
    }

    [Fact]
    public async Task A_busy_process_exits_with_code_1_when_its_node_disconnects()
    {
        using var process = Start(_node.SocketPath);
        await _node.MeetAsync();
        await _node.SendAsync(FakeNode.CallOf("spin_deaf"));
        _node.Disconnect();

        Assert.Equal(1, await ExitCodeAsync(process));
    }

    [Fact]
    public async Task A_process_rejected_by_the_node_prints_the_reason_and_exits_with_code_1()
    {
        using var process = Start(_node.SocketPath);
        await _node.AcceptAsync();
        var refusal = new Refusal { Status = Status.Failed, Error = "It has no 'sell'." };
        await _node.SendAsync(new Frame { Refusal = refusal });

        Assert.Contains("It has no 'sell'.", await process.StandardOutput.ReadToEndAsync());
        Assert.Equal(1, await ExitCodeAsync(process));
    }

    [Fact]
    public async Task A_process_started_without_a_node_fails_with_an_explanation()
    {
        using var process = Start(null);

        Assert.Contains("a Waverless node", await process.StandardError.ReadToEndAsync());
        Assert.NotEqual(0, await ExitCodeAsync(process));
    }

    [Fact]
    public async Task A_process_responds_to_pings_while_functions_block_the_thread_pool()
    {
        using var process = Start(
            _node.SocketPath,
            ("DOTNET_ThreadPool_ForceMaxWorkerThreads", "2")
        );
        await _node.MeetAsync();
        await _node.SendAsync(FakeNode.CallOf("busy", id: 1), FakeNode.CallOf("busy", id: 2));
        await _node.SendAsync(FakeNode.CallOf("busy", id: 3), FakeNode.CallOf("busy", id: 4));
        await _node.SendAsync(new Frame { Id = 5, Ping = new Ping() });

        // The log messages of the two running functions may arrive before or after the pong.
        Frame pong;
        do
        {
            pong = await _node.ReadAsync();
        } while (pong.BodyCase == Frame.BodyOneofCase.Log);

        Assert.Equal((5ul, Frame.BodyOneofCase.Pong), (pong.Id, pong.BodyCase));
        process.Kill();
    }

    [Fact]
    public async Task The_secret_is_removed_from_the_process_environment()
    {
        using var process = Start(_node.SocketPath);
        var hello = await _node.MeetAsync();
        var response = (await _node.CallAsync("environment")).Result.Body.ToStringUtf8();

        Assert.Equal(FakeNode.Secret, hello.Secret);
        Assert.Contains("WAVERLESS_APP=shop", response);
        Assert.DoesNotContain(FakeNode.Secret, response);
        process.Kill();
    }

    public void Dispose() => _node.Dispose();

    private static Process Start(string? socket, params (string Name, string Value)[] variables)
    {
        var start = new ProcessStartInfo(_program)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["WAVERLESS_APP"] = "shop", ["WAVERLESS_SECRET"] = FakeNode.Secret },
        };
        start.Environment["WAVERLESS_SOCKET"] = socket;
        foreach (var (name, value) in variables)
        {
            start.Environment[name] = value;
        }

        return Process.Start(start)!;
    }

    private static async Task<int> ExitCodeAsync(Process process)
    {
        await process.WaitForExitAsync().WaitAsync(_patience);
        return process.ExitCode;
    }
}
