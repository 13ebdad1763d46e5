namespace Waverless.Binary;

/// <summary>Collects the state that one synchronous serialization omits.</summary>
internal sealed class WriteScope : IDisposable
{
    private readonly WriteScope? _outer = Current;
    private List<(string Loss, bool CanBeRebuilt)>? _omitted;

    public WriteScope() => Current = this;

    /// <summary>Null if this thread's serialization is not checked.</summary>
    [field: ThreadStatic]
    public static WriteScope? Current { get; private set; }

    /// <summary>A loss that throws, so that the serializer adds its path. Null if none throws.</summary>
    public string? Refused { get; init; }

    public bool HasOmissions => _omitted is not null;

    /// <summary>The objects that are being written, outermost first.</summary>
    public List<object> Owners => field ??= [];

    /// <summary>The values of fields that were tried, and whether each can be written.</summary>
    public Dictionary<object, bool> Probed => field ??= new(ReferenceEqualityComparer.Instance);

    /// <param name="loss">Message for the user.</param>
    /// <param name="canBeRebuilt">Whether nothing is lost if a copy has the same omission.</param>
    public void Omit(string loss, bool canBeRebuilt = false)
    {
        if (loss == Refused)
        {
            throw new NotSupportedException(loss);
        }

        (_omitted ??= []).Add((loss, canBeRebuilt));
    }

    /// <summary>Returns an omission that reading does not rebuild. Null if there is none.</summary>
    /// <param name="copy">Scope in which the copy was written. Null if there is none.</param>
    public string? FindLoss(WriteScope? copy) =>
        _omitted
            ?.Where((one, at) => !one.CanBeRebuilt || copy?._omitted?.ElementAtOrDefault(at) != one)
            .Select(one => one.Loss)
            .FirstOrDefault();

    public void Dispose() => Current = _outer;
}
