namespace Waverless.Runtime.Managed;

public sealed class ActiveCountTests
{
    private readonly ActiveCount active = new();

    [Fact]
    public async Task Waiting_completes_when_no_invocation_is_active() =>
        await active.WaitAsync(default);

    [Fact]
    public async Task Waiting_completes_when_the_last_invocation_leaves()
    {
        active.Enter();
        active.Enter();
        var first = active.WaitAsync(default).AsTask();
        var second = active.WaitAsync(default).AsTask();

        active.Leave();
        Assert.False(first.IsCompleted);
        active.Leave();

        await Task.WhenAll(first, second);
    }

    [Fact]
    public async Task An_earlier_idle_period_does_not_complete_a_later_wait()
    {
        active.Enter();
        var before = active.WaitAsync(default).AsTask();
        active.Leave();
        await before;

        active.Enter();
        var later = active.WaitAsync(default).AsTask();
        Assert.False(later.IsCompleted);
        active.Leave();
        await later;
    }
}
