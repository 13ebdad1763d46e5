using Waverless.EndToEnd.Hosts;

namespace Waverless.EndToEnd.Overload;

/// <summary>Callers that disconnect.</summary>
public sealed class AbortTests(SharedNode shared)
{
    private const string Manifest = """
        fns:
          lock_twice:
            http.post: {call: indirect}
            kvs:
              note_lock: [set]
            limits: {timeout: 10m}
          short_unlock:
            http.post: {call: indirect}
            kvs:
              note_lock: [set]
            limits: {timeout: 50ms}
        """;

    [Fact]
    public async Task A_client_disconnect_during_a_host_call_cancels_the_invocation()
    {
        var node = shared.Node;
        await node.DeployAsync("abort", Zip.App(Manifest, TestApps.Wasm("store")));
        using var caller = new CancellationTokenSource();
        using var content = new StringContent("");
        var blocked = node.Client.PostAsync("/abort/lock_twice", content, caller.Token);

        // The lock is held, so the guest is now waiting for it in a host call.
        await node.UntilAsync(504, "abort/short_unlock");
        Assert.False(blocked.IsCompleted);
        await caller.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => blocked);
        await node.UntilAsync(200, "abort/short_unlock");
        await node.AssertAliveAsync();
    }

    [Fact]
    public async Task The_node_keeps_serving_after_a_client_disconnects_during_the_body()
    {
        using var caller = new CancellationTokenSource();
        var body = new EndlessStream();
        using var content = new StreamContent(body);
        using var request = new HttpRequestMessage(HttpMethod.Post, "/faults/echo");
        request.Content = content;
        request.Headers.TransferEncodingChunked = true;
        var sending = shared.Node.Client.SendAsync(request, caller.Token);
        await body.Started;

        await caller.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sending);
        await shared.Node.AssertAliveAsync();
    }
}
