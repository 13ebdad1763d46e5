namespace Waverless.Apps;

/// <summary>The ways in which a kind of function differs from a plain function. Set by its feature.</summary>
internal readonly record struct FunctionTraits
{
    /// <summary>Whether a run commits its progress before its end, and uses data in nested runs.</summary>
    public bool HasCheckpoints { get; init; }

    /// <summary>Whether a run replaces the context of its event with a stored context.</summary>
    public bool LoadsContext { get; init; }

    /// <summary>Whether the function can start functions that it does not declare.</summary>
    public bool CallsUndeclared { get; init; }

    /// <summary>Whether the function's batches can complete other events than that of the run.</summary>
    public bool CompletesEvents { get; init; }

    /// <summary>Whether messages go to stored receivers, which keep former names of the function.</summary>
    public bool HasReceivers { get; init; }

    /// <summary>Whether work that a key trigger has started stores the data key as its input.</summary>
    public bool StoresTriggerKey { get; init; }

    /// <summary>Whether the function is a job's method, to which other such functions may send.</summary>
    public bool IsJob { get; init; }

    /// <summary>Whether the function is host code, which declares nothing and handles its failures.</summary>
    public bool IsHostCode { get; init; }
}
