namespace Waverless.Concurrency;

/// <summary>Runs rounds of work until done or stopped. Reports failures, and backs off.</summary>
/// <remarks>
/// The loop runs on the caller's scheduler, and keeps no state between its runs. An exception that is not
/// transient ends the loop and reaches the caller. If no code awaits the loop, start it with
/// <see cref="BackgroundTasks"/>, or pass it to <see cref="BackgroundHealth.Observe"/>.
/// </remarks>
/// <param name="clock">Measures the delays.</param>
/// <param name="delays">Delays between the rounds. They grow with each consecutive failure.</param>
/// <param name="stopping">Ends the loop without an exception, also during a delay.</param>
internal sealed class BackgroundLoop(
    TimeProvider clock,
    Backoff delays,
    CancellationToken stopping = default
)
{
    private readonly BackgroundTasks? _tasks;

    /// <summary>Creates a loop that reports to the health of a node, and ends when the node stops.</summary>
    public BackgroundLoop(BackgroundTasks tasks, Backoff delays, WorkKind kind, object subject)
        : this(tasks.Delays, delays) => (_tasks, Work) = (tasks, (tasks.Health, kind, subject));

    /// <summary>Entry in the health. A success or the end of the loop clears the entry.</summary>
    public (BackgroundHealth Health, WorkKind Kind, object Subject)? Work { get; init; }

    /// <summary>Checked before each round. False ends the loop.</summary>
    public Func<bool>? While { get; init; }

    /// <summary>Selects the exceptions that count as a failed round. Null selects none.</summary>
    public Func<Exception, bool>? IsTransient { get; init; }

    /// <summary>Called for each transient exception, before it is reported.</summary>
    public Action<Exception>? OnFailure { get; init; }

    /// <summary>Whether a delay also precedes the first round.</summary>
    public bool IsDelayed { get; init; }

    private bool IsNeeded =>
        !stopping.IsCancellationRequested && _tasks?.IsStopping != true && While?.Invoke() != false;

    /// <summary>Repeats work until it throws no exception. False if the loop was stopped first.</summary>
    public Task<bool> RetryAsync(Func<Task> work) =>
        RunAsync(async () =>
        {
            await work();
            return Round.Done;
        });

    /// <summary>Runs rounds until <see cref="Round.Done"/>. False if the loop was stopped first.</summary>
    public async Task<bool> RunAsync(Func<ValueTask<Round>> run)
    {
        var round = IsDelayed ? Round.Later : Round.Again;
        for (var failures = 0L; !round.IsLast; failures = round.IsRetry ? failures + 1 : 0)
        {
            try
            {
                await Task.Delay(round.Delay ?? delays.After(failures), clock, stopping);
                if (!IsNeeded)
                {
                    break;
                }

                round = await run();
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                break;
            }
            catch (Exception failure)
                when (failure is OutOfMemoryException || IsTransient?.Invoke(failure) == true)
            {
                OnFailure?.Invoke(failure);
                round = Round.Failed(failure.Message);
            }

            if (round is { IsRetry: false } or { Failure: not null })
            {
                Report(round.Failure);
            }
        }

        Report(failure: null);
        return round.IsLast;
    }

    private void Report(string? failure)
    {
        if (Work is var (health, kind, subject))
        {
            health.Report(kind, subject, failure);
        }
    }
}
