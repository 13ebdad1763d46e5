using Waverless.Hosting.Threads;

namespace Waverless.Scripts.Sandboxes;

/// <summary>A step that has become long on a thread of the .NET thread pool.</summary>
/// <remarks>
/// A running step cannot move to another thread. The pool gets a replacement thread instead, and all such
/// steps of the process take turns on half of the processors.
/// </remarks>
internal sealed class PoolOverrun : IDisposable
{
    /// <summary>Number of overruns from which no further steps start on the thread pool.</summary>
    public const int CountMax = 64;

    private static readonly SemaphoreSlim Turns = new(Math.Max(1, Environment.ProcessorCount / 2));
    private static int s_count;
    private static int s_unreplaced;

    private readonly bool _isReplaced = PoolReserve.TryChange(1);
    private bool _hasTurn;

    public PoolOverrun() => Book(1);

    public static bool HasRoom =>
        Volatile.Read(ref s_count) < CountMax && Volatile.Read(ref s_unreplaced) == 0;

    /// <summary>Blocks until each other overrun has had a turn.</summary>
    public void Yield()
    {
        if (_hasTurn)
        {
            Turns.Release();
        }

        // Only asynchronous waiters are served in order.
        Turns.WaitAsync().Wait();
        _hasTurn = true;
    }

    public void Dispose()
    {
        if (_hasTurn)
        {
            Turns.Release();
        }

        if (_isReplaced)
        {
            PoolReserve.TryChange(-1);
        }

        Book(-1);
    }

    private void Book(int sign)
    {
        Interlocked.Add(ref s_count, sign);
        Interlocked.Add(ref s_unreplaced, _isReplaced ? 0 : sign);
    }
}
