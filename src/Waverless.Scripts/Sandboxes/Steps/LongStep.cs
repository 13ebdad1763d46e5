using Waverless.Concurrency;
using Waverless.Hosting.Threads;

namespace Waverless.Scripts.Sandboxes;

/// <summary>A step that has become long, and alternates with other long steps.</summary>
/// <remarks>
/// A running step cannot move to another thread. Instead, a guest thread releases its permit, and the .NET
/// thread pool gets a replacement thread. Short work thus never queues behind long steps.
/// </remarks>
internal sealed class LongStep : IDisposable
{
    /// <summary>Number of occupied pool threads from which no further steps start on the pool.</summary>
    public const int PoolThreadsMax = 64;

    private static int s_poolThreads;
    private static int s_unreplaced;

    private readonly ManualResetEventSlim _slice = new(initialState: false, spinCount: 0);
    private readonly IGuestThreads _threads;
    private readonly ProcessorSlices _slices;
    private readonly StepPace _script;
    private readonly bool _isReplaced;

    public LongStep(IGuestThreads threads, ProcessorSlices slices, StepPace script)
    {
        (_threads, _slices, _script) = (threads, slices, script);
        if (threads.IsGuestThread)
        {
            threads.BeginWait();
        }
        else
        {
            _isReplaced = PoolReserve.TryChange(1);
            Book(1);
        }
    }

    public static bool HasPoolRoom =>
        Volatile.Read(ref s_poolThreads) < PoolThreadsMax && Volatile.Read(ref s_unreplaced) == 0;

    /// <summary>Blocks until the step's next slice, its deadline or its cancellation.</summary>
    public void Yield(SandboxSettings settings, TimeProvider nodeClock)
    {
        _slices.Request(_slice, _script);
        try
        {
            _slice.Wait(settings.TimeLeft(nodeClock), settings.Cancellation);
        }
        catch (OperationCanceledException)
        {
            throw settings.Interruption(nodeClock);
        }
    }

    public void Dispose()
    {
        _slices.Leave(_slice);
        _slice.Dispose();
        if (_threads.IsGuestThread)
        {
            _threads.EndWait();
            return;
        }

        if (_isReplaced)
        {
            PoolReserve.TryChange(-1);
        }

        Book(-1);
    }

    private void Book(int sign)
    {
        Interlocked.Add(ref s_poolThreads, sign);
        Interlocked.Add(ref s_unreplaced, _isReplaced ? 0 : sign);
    }
}
