namespace Waverless.Concurrency;

/// <summary>Records whether requests or host code use the data of apps on this node. Thread-safe.</summary>
internal sealed class DataUse
{
    private static readonly AsyncLocal<bool> IsIgnored = new();

    private bool _isMarked;

    /// <summary>Excludes the calling asynchronous method, which does the node's own work.</summary>
    public static void Ignore() => IsIgnored.Value = true;

    public void Mark()
    {
        if (!_isMarked && !IsIgnored.Value)
        {
            Volatile.Write(ref _isMarked, true);
        }
    }

    /// <summary>Returns whether there was a use since the last call.</summary>
    public bool Take() => Interlocked.Exchange(ref _isMarked, false);
}
