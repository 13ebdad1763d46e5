using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

public sealed class InjectionTests
{
    private static ManagedBench Bench(Delegate function)
    {
        var bench = new ManagedBench().Add(function);
        bench.Services.AddSingleton<IClock>(new NamedClock("plain"));
        bench.Services.AddKeyedSingleton<IClock>("utc", new NamedClock("keyed"));
        bench.Services.AddSingleton<SessionLog>();
        bench.Services.AddScoped<Session>();
        return bench;
    }

    [Fact]
    public async Task Registered_types_are_injected_and_the_remaining_parameter_is_the_payload()
    {
        await using var bench = await Bench(
                (IClock clock, Order order, Session session) =>
                    $"{clock.Name} {order.Id} {session.Number}"
            )
            .LoadAsync();

        var result = await bench.InvokeTextAsync("""{"id":"a"}""");

        Assert.Equal("plain a 1", result.Text);
    }

    [Fact]
    public async Task Keyed_services_are_resolved_by_their_key()
    {
        await using var bench = await Bench(([FromKeyedServices("utc")] IClock clock) => clock.Name)
            .LoadAsync();

        Assert.Equal("keyed", (await bench.InvokeAsync()).Text);
    }

    [Fact]
    public async Task A_sequence_of_services_is_injected_and_a_sequence_of_numbers_is_the_payload()
    {
        await using var bench = await Bench(
                (IEnumerable<IClock> clocks, IEnumerable<int> numbers) =>
                    $"{clocks.Count()} {numbers.Sum()}"
            )
            .LoadAsync();

        Assert.Equal("1 6", (await bench.InvokeTextAsync("[1,2,3]")).Text);
    }

    [Fact]
    public async Task Missing_optional_services_are_injected_as_null()
    {
        await using var bench = await new ManagedBench()
            .Add(
                (
                    [Inject] IClock? marked,
                    [FromKeyedServices("utc")] IClock? keyed,
                    [Inject] NamedClock? unset = null
                ) => $"{marked is null} {keyed is null} {unset is null}"
            )
            .LoadAsync();

        Assert.Equal("True True True", (await bench.InvokeAsync()).Text);
    }

    [Fact]
    public async Task Registered_optional_services_are_injected()
    {
        await using var bench = await Bench(
                ([Inject] IClock? marked, [FromKeyedServices("utc")] IClock? keyed) =>
                    $"{marked?.Name} {keyed?.Name}"
            )
            .LoadAsync();

        Assert.Equal("plain keyed", (await bench.InvokeAsync()).Text);
    }

    [Fact]
    public async Task Each_invocation_has_its_own_service_scope()
    {
        await using var bench = await Bench((Session a, Session b) => a.Number + b.Number)
            .LoadAsync();

        var first = await bench.InvokeAsync();
        var second = await bench.InvokeAsync();

        // Both parameters of an invocation get the same session.
        Assert.Equal("2", first.Text);
        Assert.Equal("4", second.Text);
        Assert.Equal(2, bench.ScopesMade);
    }

    [Fact]
    public async Task The_scope_is_disposed_after_a_function_throws()
    {
        var log = new SessionLog();
        await using var bench = new ManagedBench().Add(
            string (Session session) => throw new InvalidOperationException($"{session.Number}")
        );
        bench.Services.AddSingleton(log).AddScoped<Session>();
        await bench.LoadAsync();

        await bench.InvokeAsync();

        Assert.Equal(1, log.Created);
        Assert.Equal(1, log.Disposed);
    }

    [Fact]
    public async Task No_scope_is_created_for_a_function_without_services()
    {
        await using var bench = await new ManagedBench()
            .Add((FunctionContext c, CancellationToken ct, string s) => c.Address.Function + s)
            .LoadAsync();

        await bench.InvokeAsync();

        Assert.Equal(0, bench.ScopesMade);
    }

    [Fact]
    public async Task The_context_and_the_parameters_use_the_same_service_scope()
    {
        await using var bench = await Bench(
                (FunctionContext context, Session session) =>
                    ReferenceEquals(session, context.Services.GetRequiredService<Session>())
            )
            .LoadAsync();

        Assert.Equal("true", (await bench.InvokeAsync()).Text);
    }

    [Fact]
    public async Task An_exception_from_disposing_the_scope_is_logged_and_does_not_change_the_result()
    {
        var log = new SessionLog { OnDispose = () => throw new InvalidOperationException("stuck") };
        await using var bench = new ManagedBench().Add((Session session) => session.Number);
        bench.Services.AddSingleton(log).AddScoped<Session>();
        await bench.LoadAsync();

        var result = await bench.InvokeAsync();

        Assert.Equal(InvocationStatus.Completed, result.Status);
        Assert.Equal("stuck", Assert.Single(bench.Log.Entries).Exception?.Message);
    }

    [Fact]
    public async Task A_service_whose_constructor_throws_fails_the_invocation()
    {
        await using var bench = new ManagedBench().Add((IClock clock) => clock.Name);
        bench.Services.AddScoped<IClock>(_ => throw new InvalidOperationException("no clock"));
        await bench.LoadAsync();

        var result = await bench.InvokeAsync();

        Assert.Equal(InvocationStatus.Failed, result.Status);
        Assert.Contains("no clock", result.Error, StringComparison.Ordinal);
    }
}
