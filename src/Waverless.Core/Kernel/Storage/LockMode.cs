namespace Waverless.Kv;

/// <summary>Mode of a lock.</summary>
public enum LockMode
{
    /// <summary>Exclusive lock.</summary>
    Write,

    /// <summary>Lock that is shared with other readers.</summary>
    Read,
}
