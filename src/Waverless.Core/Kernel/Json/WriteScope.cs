using System.Collections;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Serialization;

/// <summary>Collects the state that one synchronous serialization omits.</summary>
internal sealed class WriteScope : IDisposable
{
    private readonly WriteScope? _outer = Current;
    private List<(string Loss, bool CanBeRebuilt, Type? Damaged, string? Content)>? _omitted;
    private List<(Loss Loss, object? Value)>? _hidden;

    public WriteScope() => Current = this;

    /// <summary>Null if this thread's serialization is not checked.</summary>
    [field: ThreadStatic]
    public static WriteScope? Current { get; private set; }

    /// <summary>A loss that throws, so that the serializer adds its path. Null if none throws.</summary>
    public string? Refused { get; init; }

    public bool HasOmissions => _omitted is not null || _hidden is not null;

    public bool HasPrivateFields => _hidden?.Exists(one => one.Loss.IsPrivate) == true;

    /// <summary>The objects that are being written, outermost first.</summary>
    public List<object> Owners => field ??= [];

    /// <summary>The values of fields that were tried, and whether each can be written.</summary>
    public Dictionary<object, bool> Probed => field ??= new(ReferenceEqualityComparer.Instance);

    /// <param name="loss">Message for the user.</param>
    /// <param name="canBeRebuilt">Whether nothing is lost if a copy has the same omission.</param>
    /// <param name="damaged">Type of a value that loses its data. Null for other omissions.</param>
    /// <param name="content">Omitted text, which a copy must also have. Null if there is none.</param>
    public void Omit(
        string loss,
        bool canBeRebuilt = false,
        Type? damaged = null,
        string? content = null
    )
    {
        if (loss == Refused)
        {
            throw new NotSupportedException(loss);
        }

        (_omitted ??= []).Add((loss, canBeRebuilt, damaged, content));
    }

    /// <summary>Records a value that JSON lacks. It is lost unless a copy has the same value.</summary>
    public void Hide(Loss loss, object? value) => (_hidden ??= []).Add((loss, value));

    /// <summary>Returns a hidden value that differs in a copy. Null if there is none.</summary>
    public Loss? FindHiddenLoss(WriteScope? copy) =>
        _hidden
            ?.Where(one => !one.Loss.IsPrivate)
            .Zip(copy?._hidden?.Where(one => !one.Loss.IsPrivate) ?? [])
            .Where(pair => !AreEqual(pair.First.Value, pair.Second.Value))
            .Select(pair => pair.First.Loss)
            .FirstOrDefault();

    /// <summary>Returns a private field that differs in a copy. Null if there is none.</summary>
    public Loss? FindPrivateLoss(WriteScope? copy)
    {
        if (_hidden is null || copy?._hidden is not { } copies)
        {
            return null;
        }

        var comparer = new StateComparer();
        foreach (var (own, other) in _hidden.Zip(copies))
        {
            if (
                !own.Loss.IsPrivate
                || (own.Loss == other.Loss && comparer.AreEqual(own.Value, other.Value))
            )
            {
                continue;
            }

            // The copy of a dictionary can have another order.
            comparer = new();
            if (
                !copies.Exists(one =>
                    one.Loss == own.Loss && new StateComparer().AreEqual(own.Value, one.Value)
                )
            )
            {
                return own.Loss;
            }
        }

        return null;
    }

    /// <summary>Returns an omission that reading does not rebuild. Null if there is none.</summary>
    /// <param name="copy">Scope in which the copy was written. Null if there is none.</param>
    /// <param name="root">Contract of the value.</param>
    public Loss? FindLoss(WriteScope? copy, JsonTypeInfo root) =>
        _omitted is null
            ? null
            : Loss.Worst(
                _omitted
                    .Where(
                        (one, at) =>
                            !one.CanBeRebuilt || copy?._omitted?.ElementAtOrDefault(at) != one
                    )
                    .DistinctBy(one => (one.Loss, one.Damaged))
                    .Select(one => new Loss(
                        one.Loss,
                        one.Damaged is { } type && MemberRoles.IsData(type, root)
                    ))
            );

    public void Dispose() => Current = _outer;

    private static bool AreEqual(object? left, object? right) =>
        Equals(left, right)
        || (
            left is IEnumerable first
            && right is IEnumerable second
            && first.Cast<object?>().SequenceEqual(second.Cast<object?>())
        );
}
