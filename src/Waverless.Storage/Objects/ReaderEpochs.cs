namespace Waverless.Storage.Objects;

/// <summary>Delays actions until all readers that began earlier have ended. Thread-safe.</summary>
internal sealed class ReaderEpochs
{
    private readonly Lock _lock = new();
    private readonly Queue<Epoch> _ended = [];
    private Epoch _current = new();

    /// <summary>Registers a reader, which must open its snapshot after this call.</summary>
    public Epoch Enter()
    {
        using var locked = _lock.EnterScope();
        _current.Readers++;
        return _current;
    }

    public void Exit(Epoch epoch)
    {
        using var locked = _lock.EnterScope();
        epoch.Readers--;
        RunDue();
    }

    /// <summary>Runs an action when the current readers have ended. The action must not block.</summary>
    public void AfterReaders(Action action)
    {
        using var locked = _lock.EnterScope();
        _current.Then = action;
        _ended.Enqueue(_current);
        _current = new();
        RunDue();
    }

    private void RunDue()
    {
        while (_ended.TryPeek(out var oldest) && oldest.Readers == 0)
        {
            _ended.Dequeue().Then!();
        }
    }

    /// <summary>The readers that began between two actions.</summary>
    public sealed class Epoch
    {
        public int Readers { get; set; }

        public Action? Then { get; set; }
    }
}
