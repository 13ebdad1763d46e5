using Waverless.Concurrency;

namespace Waverless.Invocations;

/// <summary>
/// Tracks guest threads that wait until a called function has a free slot. Prevents a deadlock in
/// which all threads wait. Thread-safe.
/// </summary>
internal sealed class WaitingThreads(IGuestThreads threads)
{
    private readonly Lock _lock = new();
    private readonly List<Gate> _gates = [];

    /// <summary>
    /// Records that a guest thread starts to wait for a function's slot. Returns false if the wait
    /// would deadlock: all guest threads would be waiting for slots, while the holder of such a slot
    /// needs a thread.
    /// </summary>
    public bool TryBegin(Gate gate)
    {
        lock (_lock)
        {
            _gates.Add(gate);
            if (
                _gates.Count < threads.ThreadsMax
                || !_gates.Exists(static waited => waited.ThreadWaits > 0)
            )
            {
                return true;
            }

            _gates.Remove(gate);
            return false;
        }
    }

    public void End(Gate gate)
    {
        lock (_lock)
        {
            _gates.Remove(gate);
        }
    }
}
