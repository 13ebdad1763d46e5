namespace Waverless.Concurrency;

public sealed class InFlightTests
{
    [Fact]
    public async Task Closing_waits_for_running_operations_and_rejects_new_operations()
    {
        var flight = new InFlight();
        Assert.True(flight.TryEnter());
        Assert.True(flight.TryEnter());
        var closing = flight.CloseAsync(default);
        Assert.False(flight.TryEnter());
        flight.Exit();
        Assert.False(closing.IsCompleted);
        flight.Exit();
        await closing;
        await flight.CloseAsync(default);
        Assert.False(flight.TryEnter());
    }

    [Fact]
    public async Task Waiting_for_the_close_can_be_cancelled()
    {
        var flight = new InFlight();
        Assert.True(flight.TryEnter());
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            flight.CloseAsync(new CancellationToken(canceled: true))
        );
        flight.Exit();
        await flight.CloseAsync(default);
    }

    [Fact]
    public async Task Closing_completes_while_other_threads_enter_and_exit()
    {
        for (var round = 0; round < 200; round++)
        {
            var flight = new InFlight();
            var visitors = Enumerable
                .Range(0, 3)
                .Select(_ =>
                    Task.Run(() =>
                    {
                        while (flight.TryEnter())
                        {
                            flight.Exit();
                        }
                    })
                )
                .ToArray();
            await flight.CloseAsync(default);
            await Task.WhenAll(visitors);
        }
    }
}
