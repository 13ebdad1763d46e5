using Google.Protobuf;
using Waverless.Invocations;
using Waverless.Processes.Original.Wire;
using Waverless.Processes.Support;

namespace Waverless.Processes.Original;

/// <summary>Invalid frames of the original protocol affect only the app that sends them.</summary>
public sealed class OriginalHostileTests
{
    [Fact]
    public async Task Invalid_handshakes_are_rejected_and_the_real_process_can_still_connect()
    {
        await using var original = await OriginalNode.StartAsync();
        var calling = original.Node.CallAsync("echo");
        var path = await original.SocketAsync();
        byte[][] strangers =
        [
            [0x7F, 0, 0, 0],
            [0, 0, 0, 2, 0x0A, 9],
            [0xFF, 0xFF, 0xFF, 0xFF],
        ];
        foreach (var words in strangers)
        {
            using var stranger = await RawProcess.ConnectAsync(path);
            await stranger.SendAsync(words);
            Assert.Equal(0, await stranger.ReceiveAsync(new byte[1]));
        }

        using var app = await OriginalClient.StartAsync(path);
        await app.RespondAsync((await app.CalledAsync()).Task, "{}");
        Assert.True((await calling).IsCompleted);
    }

    [Fact]
    [ExpectsLog(LogId.ProcessStartFailed)]
    public async Task A_handshake_for_another_app_is_rejected_with_the_app_name()
    {
        await using var original = await OriginalNode.StartAsync();
        var calling = original.Node.CallAsync("echo");
        using var app = await OriginalClient.StartAsync(await original.SocketAsync(), "other");
        var result = await calling;
        Assert.Equal(InvocationStatus.Unavailable, result.Status);
        Assert.Contains("the app 'other'", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(new byte[] { 0x7F, 0, 0, 0, 3, 0, 0, 0, 1 })]
    [InlineData(new byte[] { 0xFF, 0xFF, 0xFF, 0xFF, 3, 0, 0, 0, 1 })]
    [InlineData(new byte[] { 0, 0, 0, 0, 1, 0, 0, 0, 1 })]
    [InlineData(new byte[] { 0, 0, 0, 0, 200, 0, 0, 0, 1 })]
    [InlineData(new byte[] { 0, 0, 0, 2, 3, 0, 0, 0, 1, 0x0A, 9 })]
    [InlineData(new byte[] { 0, 0, 0, 0, 5, 0, 0, 0, 1 })]
    public async Task An_invalid_frame_fails_the_running_call_as_Trapped(byte[] garbage)
    {
        await using var original = await OriginalNode.StartAsync();
        var calling = original.Node.CallAsync("echo");
        using var app = await original.IntroduceAsync();
        await app.CalledAsync();
        await app.SendAsync(garbage);
        Assert.Equal(InvocationStatus.Trapped, (await calling).Status);
        await app.EndAsync();
    }

    [Fact]
    public async Task Setting_more_than_ValuesMax_values_fails_the_call_as_Trapped()
    {
        await using var original = await OriginalNode.StartAsync();
        var calling = original.Node.CallAsync("echo");
        using var app = await original.IntroduceAsync();
        await app.CalledAsync();
        var pair = new KvPair();
        pair.Values.Add(Enumerable.Repeat(ByteString.Empty, ValueList.ValuesMax + 1));
        await app.RequestAsync(new KvRequest { Set = new() { Kv = pair } });
        var result = await calling;
        Assert.Equal(InvocationStatus.Trapped, result.Status);
        Assert.Contains("257 values", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_disconnect_in_the_middle_of_a_frame_fails_the_call_as_Trapped()
    {
        await using var original = await OriginalNode.StartAsync();
        var calling = original.Node.CallAsync("echo");
        using (var app = await original.IntroduceAsync())
        {
            var (task, _) = await app.CalledAsync();
            var response = OriginalClient.Bytes(3, task, new FuncCallResp { RetStr = "{}" });
            await app.SendAsync(response[..^1]);
        }

        Assert.Equal(InvocationStatus.Trapped, (await calling).Status);
    }

    [Fact]
    public async Task A_response_sent_byte_by_byte_is_reassembled()
    {
        await using var original = await OriginalNode.StartAsync();
        var calling = original.Node.CallAsync("echo");
        using var app = await original.IntroduceAsync();
        var (task, _) = await app.CalledAsync();
        foreach (var one in OriginalClient.Bytes(3, task, new FuncCallResp { RetStr = "[1]" }))
        {
            await app.SendAsync([one]);
        }

        Assert.Equal("[1]", (await calling).Text);
    }
}
