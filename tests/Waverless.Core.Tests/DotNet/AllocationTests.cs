using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

public sealed class AllocationTests
{
    private const int Rounds = 1_000;

    public static TheoryData<string, int> Bounds =>
        new()
        {
            { "nothing", 1_368 },
            { "text", 1_432 },
            { "token", 1_392 },
            { "context", 1_368 },
        };

    // The limits include the objects that the test creates for each call. They are much higher than
    // needed in Release, because every asynchronous method allocates in Debug.
    [Theory]
    [MemberData(nameof(Bounds))]
    public async Task A_call_that_does_not_wait_allocates_little(string kind, int bytesMax)
    {
        Delegate function = kind switch
        {
            "nothing" => () => { },
            "text" => (string name) => name,
            "token" => (CancellationToken ct) => ct.ThrowIfCancellationRequested(),
            _ => (FunctionContext c) => c.ContentType = null,
        };
        await using var bench = await new ManagedBench().Add(function).LoadAsync();
        var payload = Payload.FromText("Ada");
        Run(bench, payload);

        var before = GC.GetAllocatedBytesForCurrentThread();
        Run(bench, payload);
        var perCall = (GC.GetAllocatedBytesForCurrentThread() - before) / Rounds;

        TestContext.Current.TestOutputHelper?.WriteLine($"{kind}: {perCall} bytes a call");
        Assert.InRange(perCall, 1, bytesMax);
    }

    private static void Run(ManagedBench bench, Payload payload)
    {
        for (var i = 0; i < Rounds; i++)
        {
            var pending = bench.InvokeAsync(payload);
            var status = pending.IsCompletedSuccessfully
                ? pending.Result.Status
                : default(InvocationStatus?);
            Assert.True(status == InvocationStatus.Completed);
        }
    }
}
