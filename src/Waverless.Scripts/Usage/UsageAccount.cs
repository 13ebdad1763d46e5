namespace Waverless.Scripts.Usage;

/// <summary>The usage of a recently used app, as far as this node has seen it. Thread-safe.</summary>
internal sealed class UsageAccount
{
    private readonly Lock _lock = new();
    private ScriptUsage _stored;
    private ScriptUsage _pending;
    private bool _isUsed = true;
    private bool _isClosed;

    /// <summary>The first read of the stored total. Null unless a quota has needed it.</summary>
    public Task? Loading { get; set; }

    /// <summary>The total in the store, and the usage that is still to be added to it.</summary>
    public (ScriptUsage Stored, ScriptUsage Pending) Read()
    {
        lock (_lock)
        {
            return (_stored, _pending);
        }
    }

    /// <summary>Returns false if the account is closed.</summary>
    public bool TryAdd(in ScriptUsage usage)
    {
        lock (_lock)
        {
            if (!_isClosed)
            {
                _pending += usage;
                _isUsed = true;
            }

            return !_isClosed;
        }
    }

    public void SetStored(in ScriptUsage total, in ScriptUsage added)
    {
        lock (_lock)
        {
            (_stored, _pending) = (total, _pending - added);
        }
    }

    /// <summary>Closes the account if all is stored and it was not used since the last attempt.</summary>
    public bool TryClose()
    {
        lock (_lock)
        {
            _isClosed = !_isUsed && _pending == default;
            _isUsed = false;
            return _isClosed;
        }
    }
}
