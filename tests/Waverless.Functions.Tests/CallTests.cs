using Microsoft.Extensions.DependencyInjection;
using Waverless.Processes.Wire;

namespace Waverless.Functions;

/// <summary>Concurrent calls, their services, and their cancellation.</summary>
public sealed class CallTests
{
    [Fact]
    public async Task Calls_run_concurrently_and_each_gets_its_response()
    {
        var gate = new TaskCompletionSource();
        await using var host = await FunctionHost.StartAsync(functions =>
            functions
                .Add("slow", async (call, ct) => await gate.Task.WaitAsync(ct))
                .Add(
                    "open",
                    _ =>
                    {
                        gate.SetResult();
                        return default;
                    }
                )
        );
        var calls = Enumerable.Range(1, 100).Select(id => FakeNode.CallOf("slow", id: (ulong)id));
        await host.Node.SendAsync([.. calls, FakeNode.CallOf("open", id: 101)]);

        var answered = new HashSet<ulong>();
        for (var i = 0; i < 101; i++)
        {
            var response = await host.Node.ReadAsync();
            Assert.Equal(Status.Completed, response.Result.Status);
            answered.Add(response.Id);
        }

        Assert.Equal(101, answered.Count);
    }

    [Fact]
    public async Task A_call_is_cancelled_by_a_cancel_frame_or_at_its_deadline()
    {
        await using var host = await FunctionHost.StartAsync(functions =>
            functions.Add("spin", async (_, ct) => await Task.Delay(Timeout.Infinite, ct))
        );
        await host.Node.SendAsync(
            FakeNode.CallOf("spin", id: 1),
            new Frame { Id = 9, Cancel = new Cancel() },
            new Frame { Id = 1, Cancel = new Cancel() }
        );
        var cancelled = await host.Node.ReadAsync();
        var late = FakeNode.CallOf("spin", id: 2);
        late.Call.TimeoutMs = 1;
        await host.Node.SendAsync(late);
        var expired = await host.Node.ReadAsync();

        Assert.Equal((1ul, Status.Cancelled), (cancelled.Id, cancelled.Result.Status));
        Assert.Equal((2ul, Status.Cancelled), (expired.Id, expired.Result.Status));
    }

    [Fact]
    public async Task Each_call_has_a_service_scope_that_is_disposed_before_the_response()
    {
        var ended = new List<int>();
        await using var host = await FunctionHost.StartAsync(
            functions => functions.Add<Greeting>("greet"),
            services => services.AddScoped(_ => new Visit(ended))
        );

        var first = (await host.Node.CallAsync("greet", "ann")).Result;
        Assert.Equal([1], ended);
        var second = (await host.Node.CallAsync("greet", "bob")).Result;

        Assert.Equal("hello ann, visit 1", first.Body.ToStringUtf8());
        Assert.Equal("hello bob, visit 2", second.Body.ToStringUtf8());
        Assert.Equal([1, 2], ended);
    }

    [Fact]
    public async Task A_stopping_host_waits_for_running_calls()
    {
        await using var host = await FunctionHost.StartAsync(functions =>
            functions.Add("slow", async (call, ct) => await call.GetAsync("a", ct))
        );
        var asked = await host.Node.CallAsync("slow");

        var stopping = host.StopAsync();
        Assert.False(stopping.IsCompleted);
        await host.Node.SendAsync(new Frame { Id = asked.Id, Got = new GetReply() });

        Assert.Equal(Status.Completed, (await host.Node.ReadAsync()).Result.Status);
        await stopping;
        await Assert.ThrowsAsync<EndOfStreamException>(host.Node.ReadAsync);
    }

    [Fact]
    public void Adding_the_same_function_twice_throws()
    {
        var functions = new FunctionsBuilder().Add("a", _ => "1");

        Assert.Throws<ArgumentException>(() => functions.Add("a", _ => "2"));
    }

    private sealed class Visit(List<int> ended) : IDisposable
    {
        public int Number { get; } = ended.Count + 1;

        public void Dispose() => ended.Add(Number);
    }

    private sealed class Greeting(Visit visit) : IFunctionHandler
    {
        public Task<Payload> RunAsync(FunctionCall call, CancellationToken ct) =>
            Task.FromResult<Payload>($"hello {call.Text}, visit {visit.Number}");
    }
}
