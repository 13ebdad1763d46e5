using Waverless.Invocations;
using Waverless.Processes.Support;

namespace Waverless.Processes;

public sealed class BodyTests
{
    [Fact]
    public async Task A_body_over_the_frame_size_limit_returns_PayloadTooLarge()
    {
        var package = ProcessPackage.OfFunctions(ProcessPackage.Manifest("echo"));
        await using var node = await ProcessNode.StartAsync(
            package,
            options => options.FrameBytesMax = 64 << 10
        );
        var result = await node.CallAsync("echo", new string('x', 70_000));
        Assert.Equal(InvocationStatus.PayloadTooLarge, result.Status);
        Assert.Equal("x", await node.TextAsync("echo", "x"));
    }
}
