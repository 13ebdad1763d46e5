using System.Net.Sockets;
using Google.Protobuf;
using Waverless.Invocations;
using Waverless.Processes.Support;
using Waverless.Processes.Wire;

namespace Waverless.Processes;

/// <summary>Processes that violate the protocol affect only their own app.</summary>
public sealed class HostileTests
{
    [Fact]
    public async Task Invalid_handshakes_are_rejected_and_the_real_process_can_still_connect()
    {
        await using var raw = await RawProcess.StartAsync();
        var calling = raw.Node.CallAsync("echo", "x");
        var (path, secret) = await raw.ListenAsync();
        byte[][] strangers =
        [
            RawProcess.Bytes(RawProcess.Hello("wrong")),
            RawProcess.Bytes(new Frame { Ping = new Ping() }),
            [0xFF, 0xFF, 0xFF, 0xFF, 1, 2, 3],
            [0, 0, 0, 5, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF],
        ];
        foreach (var words in strangers)
        {
            using var stranger = await RawProcess.ConnectAsync(path);
            await stranger.SendAsync(words);
            while (await RawProcess.ReadAsync(stranger) is { } response)
            {
                Assert.Equal(Status.PermissionDenied, response.Refusal.Status);
            }
        }

        using var silent = await RawProcess.ConnectAsync(path);
        using var known = await IntroduceAsync(path, secret);
        await RespondAsync(known);
        Assert.Equal("x", (await calling).Text);
    }

    [Fact]
    public async Task The_socket_accepts_no_connections_after_a_successful_handshake()
    {
        await using var raw = await RawProcess.StartAsync();
        var calling = raw.Node.CallAsync("echo", "x");
        var (path, secret) = await raw.ListenAsync();
        using var known = await IntroduceAsync(path, secret);
        await Assert.ThrowsAnyAsync<SocketException>(() => RawProcess.ConnectAsync(path));
        await RespondAsync(known);
        await calling;
    }

    [Theory]
    [InlineData("other", 1, "the app 'other'")]
    [InlineData("tested", 7, "version 7")]
    [ExpectsLog(LogId.ProcessStartFailed)]
    public async Task A_handshake_with_the_wrong_app_or_protocol_version_is_rejected_with_the_reason(
        string app,
        uint protocol,
        string expected
    )
    {
        await using var raw = await RawProcess.StartAsync();
        var calling = raw.Node.CallAsync("echo", "x");
        var (path, secret) = await raw.ListenAsync();
        using var socket = await RawProcess.ConnectAsync(path);
        await socket.SendAsync(RawProcess.Bytes(RawProcess.Hello(secret, app, protocol)));
        var response = await RawProcess.ReadAsync(socket);
        Assert.Contains(expected, response!.Refusal.Error, StringComparison.Ordinal);
        var result = await calling;
        Assert.Equal(InvocationStatus.Unavailable, result.Status);
        Assert.Contains(expected, result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(new byte[] { 0x7F, 0, 0, 0 })]
    [InlineData(new byte[] { 0, 0, 0, 3, 0xFF, 0xFF, 0xFF })]
    [InlineData(new byte[] { 0, 0, 0, 3, 0x8A, 0x01, 0x00 })]
    public async Task An_invalid_frame_fails_the_running_call_as_Trapped(byte[] garbage)
    {
        await using var raw = await RawProcess.StartAsync();
        var calling = raw.Node.CallAsync("echo", "x");
        var (path, secret) = await raw.ListenAsync();
        using var socket = await IntroduceAsync(path, secret);
        await RawProcess.ReadAsync(socket);
        await socket.SendAsync(garbage);
        Assert.Equal(InvocationStatus.Trapped, (await calling).Status);
    }

    [Fact]
    public async Task Frames_for_an_unknown_call_do_not_affect_the_running_call()
    {
        await using var raw = await RawProcess.StartAsync();
        var calling = raw.Node.CallAsync("echo", "x");
        var (path, secret) = await raw.ListenAsync();
        using var socket = await IntroduceAsync(path, secret);
        await socket.SendAsync(RawProcess.Bytes(new Frame { Id = 99, Result = new Result() }));
        var stray = new GetRequest { Call = 99, Key = ByteString.CopyFromUtf8("item_1") };
        await socket.SendAsync(RawProcess.Bytes(new Frame { Id = 5, Get = stray }));
        var call = await RawProcess.ReadAsync(socket);
        var refusal = await RawProcess.ReadAsync(socket);
        if (call!.Call is null)
        {
            (call, refusal) = (refusal, call);
        }

        Assert.Equal(5u, refusal!.Id);
        Assert.Equal(Status.Cancelled, refusal.Refusal.Status);
        await RespondAsync(socket, call!);
        Assert.Equal("x", (await calling).Text);
    }

    [Theory]
    [InlineData("Overloaded")]
    [InlineData("Unavailable")]
    [InlineData("Conflict")]
    public async Task A_result_with_a_status_reserved_for_the_node_becomes_Failed(string claimed)
    {
        await using var raw = await RawProcess.StartAsync();
        var calling = raw.Node.CallAsync("echo", "x");
        var (path, secret) = await raw.ListenAsync();
        using var socket = await IntroduceAsync(path, secret);
        var call = await RawProcess.ReadAsync(socket);
        var lie = new Result { Status = Enum.Parse<Status>(claimed), Error = "busy" };
        await socket.SendAsync(RawProcess.Bytes(new Frame { Id = call!.Id, Result = lie }));
        Assert.Equal(InvocationStatus.Failed, (await calling).Status);
    }

    [FullRunFact]
    public async Task A_process_that_exceeds_UnreadBytesMax_fails_its_call_as_Trapped()
    {
        await using var raw = await RawProcess.StartAsync(options =>
            options.UnreadBytesMax = 2 << 20
        );
        var body = new string('x', 1 << 20);
        var patience = TimeSpan.FromSeconds(5);
        var calling = Enumerable
            .Range(0, 8)
            .Select(_ => raw.Node.CallAsync("echo", body, patience))
            .ToList();
        var (path, secret) = await raw.ListenAsync();
        using var socket = await IntroduceAsync(path, secret);

        // Calls that were not sent yet wait for the next process.
        var first = await await Task.WhenAny(calling);
        Assert.Equal(InvocationStatus.Trapped, first.Status);
        Assert.Contains("unread", first.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_out_of_range_delay_or_lifetime_is_rejected_and_the_call_still_completes(
        bool isMessage
    )
    {
        var operation = isMessage
            ? new Operation { Enqueue = new Enqueue { DelayMs = ulong.MaxValue } }
            : new Operation { Set = new Set { LifetimeMs = ulong.MaxValue } };
        await using var raw = await RawProcess.StartAsync();
        var calling = raw.Node.CallAsync("echo", "x");
        var (path, secret) = await raw.ListenAsync();
        using var socket = await IntroduceAsync(path, secret);
        var call = (await RawProcess.ReadAsync(socket))!;
        var commit = new CommitRequest { Call = call.Id, Operations = { operation } };
        await socket.SendAsync(RawProcess.Bytes(new Frame { Id = 5, Commit = commit }));
        var response = await RawProcess.ReadAsync(socket).WaitAsync(TimeSpan.FromSeconds(10));
        Assert.Equal(Status.BadPayload, response!.Refusal.Status);
        await RespondAsync(socket, call);
        Assert.Equal("x", (await calling).Text);
    }

    [Fact]
    public async Task A_call_completes_without_waiting_for_its_pending_requests()
    {
        await using var raw = await RawProcess.StartAsync();
        var calling = raw.Node.CallAsync("echo", "x");
        var (path, secret) = await raw.ListenAsync();
        using var socket = await IntroduceAsync(path, secret);
        var call = (await RawProcess.ReadAsync(socket))!;

        // The process calls its own function and does not answer the call.
        for (ulong id = 5; id < 8; id++)
        {
            var invoke = new InvokeRequest { Call = call.Id, Function = "echo" };
            await socket.SendAsync(RawProcess.Bytes(new Frame { Id = id, Invoke = invoke }));
        }

        Assert.NotNull((await RawProcess.ReadAsync(socket))!.Call);
        await RespondAsync(socket, call);
        Assert.Equal("x", (await calling.WaitAsync(TimeSpan.FromSeconds(10))).Text);
    }

    [Fact]
    public async Task A_refused_write_that_the_function_has_not_awaited_fails_the_call()
    {
        await using var raw = await RawProcess.StartAsync();
        var calling = raw.Node.CallAsync("echo", "x");
        var (path, secret) = await raw.ListenAsync();
        using var socket = await IntroduceAsync(path, secret);
        var call = (await RawProcess.ReadAsync(socket))!;

        // The write waits behind a call that the process never answers.
        var invoke = new InvokeRequest { Call = call.Id, Function = "echo" };
        var write = new Operation { Set = new Set { Key = ByteString.CopyFromUtf8("undeclared") } };
        var commit = new CommitRequest { Call = call.Id, Operations = { write } };
        await socket.SendAsync(RawProcess.Bytes(new Frame { Id = 5, Invoke = invoke }));
        await socket.SendAsync(RawProcess.Bytes(new Frame { Id = 6, Commit = commit }));
        Assert.NotNull((await RawProcess.ReadAsync(socket))!.Call);
        await RespondAsync(socket, call);

        var result = await calling;
        Assert.Equal(InvocationStatus.PermissionDenied, result.Status);
        Assert.Contains("did not await", result.Error);
    }

    private static async Task<Socket> IntroduceAsync(string path, string secret)
    {
        var socket = await RawProcess.ConnectAsync(path);
        await socket.SendAsync(RawProcess.Bytes(RawProcess.Hello(secret)));
        Assert.NotNull((await RawProcess.ReadAsync(socket))!.Welcome);
        return socket;
    }

    private static async Task RespondAsync(Socket socket) =>
        await RespondAsync(socket, (await RawProcess.ReadAsync(socket))!);

    private static async Task RespondAsync(Socket socket, Frame call)
    {
        var result = new Result { Body = call.Call.Payload };
        await socket.SendAsync(RawProcess.Bytes(new Frame { Id = call.Id, Result = result }));
    }
}
