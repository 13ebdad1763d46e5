namespace Waverless.Scripts.Usage;

/// <summary>The usage of a recently used app, as far as this node has seen it. Thread-safe.</summary>
/// <param name="app">Name of the app.</param>
/// <param name="journal">Receives each change. Null without a data folder.</param>
internal sealed class UsageAccount(string app, UsageJournal? journal)
{
    private readonly Lock _lock = new();
    private ScriptUsage _stored;
    private UsageEntry _entry = new() { App = app };
    private long? _place;
    private bool _isUsed = true;
    private bool _isClosed;

    /// <summary>The first read of the stored total. Null unless a quota has needed it.</summary>
    public Task? Loading { get; set; }

    /// <summary>The total in the store, and the usage that is still to be added to it.</summary>
    public (ScriptUsage Stored, ScriptUsage Pending) Read()
    {
        lock (_lock)
        {
            return (_stored, _entry.Pending);
        }
    }

    /// <summary>Returns false if the account is closed.</summary>
    public bool TryAdd(in ScriptUsage usage)
    {
        lock (_lock)
        {
            if (!_isClosed)
            {
                Save(_entry with { Pending = _entry.Pending + usage });
                _isUsed = true;
            }

            return !_isClosed;
        }
    }

    /// <summary>Records a commit before it is sent.</summary>
    public void SetSent(long sequence, in ScriptUsage sent)
    {
        lock (_lock)
        {
            Save(_entry with { Sent = sent, Sequence = sequence });
        }
    }

    public void SetStored(in ScriptUsage total, in ScriptUsage added)
    {
        lock (_lock)
        {
            _stored = total;
            Save(_entry with { Pending = _entry.Pending - added, Sent = default });
        }
    }

    /// <summary>Writes the entry again after a failure of the journal.</summary>
    public void Rewrite()
    {
        lock (_lock)
        {
            if (_place is not null || _entry.Pending != default)
            {
                journal?.Write(ref _place, _entry);
            }
        }
    }

    /// <summary>Closes the account if all is stored and it was not used since the last attempt.</summary>
    public bool TryClose()
    {
        lock (_lock)
        {
            _isClosed = !_isUsed && _entry.Pending == default && journal?.Failure is null;
            _isUsed = false;
            if (_isClosed && _place is { } place)
            {
                journal!.Release(place);
                _place = null;
            }

            return _isClosed;
        }
    }

    private void Save(in UsageEntry entry)
    {
        if (entry != _entry)
        {
            _entry = entry;
            journal?.Write(ref _place, entry);
        }
    }
}
