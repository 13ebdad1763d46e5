namespace Waverless.Apps;

/// <summary>Operations that a function may perform on the keys of a pattern.</summary>
[Flags]
public enum KeyOperations
{
    /// <summary>No operations. Used for patterns that are declared only for a trigger.</summary>
    None = 0,

    /// <summary>Allows reading and scanning (<c>get</c> or <c>read</c> in the manifest).</summary>
    Get = 1,

    /// <summary>Allows writing (<c>set</c> or <c>write</c> in the manifest).</summary>
    Set = 2,

    /// <summary>Allows deleting (<c>delete</c> in the manifest).</summary>
    Delete = 4,
}
