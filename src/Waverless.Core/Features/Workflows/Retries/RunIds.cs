using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;

namespace Waverless.Workflows;

/// <summary>Counts the ids and idempotency keys of a run, and knows which of them were renewed.</summary>
internal sealed class RunIds(List<HistoryItem> history)
{
    // No name of a step contains a line break.
    private const string GuidSeries = "\nguid";

    private readonly Dictionary<string, int> _occurrences = [];
    private ILookup<long, IdRange>? _renewed;
    private int _takenGuids;

    /// <summary>Number of the ids that <see cref="WorkflowContext.NewGuid"/> has returned.</summary>
    public int Guids { get; private set; }

    /// <summary>Whether the code has created ids that belong to no step yet.</summary>
    public bool HasNewGuids => Guids > _takenGuids;

    private bool IsRenewed => history is [{ Renewed: [_, ..] }, ..];

    /// <summary>Returns the renewals that hold after a retry has removed the end of a history.</summary>
    /// <param name="items">The history before the retry, and the inputs that wait.</param>
    /// <param name="cut">Index of the first removed item.</param>
    /// <param name="named">The steps that an operator has named as undone.</param>
    public static IdRange[] RenewedBy(List<HistoryItem> items, int cut, HashSet<long> named)
    {
        // A retry that begins at a compensation repeats no undone step.
        if (items.FindIndex(item => item.Undoes is not null) <= cut)
        {
            return items[0].Renewed;
        }

        var completed = WorkflowTimeline.Of(items).Where(step => step.HasUndone);
        var undone = completed.SelectMany(one => one.Undoes!.Ids).Concat(IdsOf(items, named));
        return IdRange.Merge(items[0].Renewed.Concat(undone));
    }

    public static IdRange RangeOfGuids(Range guids) =>
        new(SeriesOf(GuidSeries), guids.Start.Value, guids.End.Value - guids.Start.Value);

    public static IdRange RangeOf(StepKey key) => new(SeriesOf(key.Name), key.Occurrence, 1);

    /// <summary>Returns the text from which the next id is derived.</summary>
    /// <param name="undone">The step that the calling compensation undoes. Null for other code.</param>
    public string NextGuid(StepKey? undone)
    {
        var index = Guids++;
        if (undone is { } step && IsRenewed)
        {
            // The index depends on how far the run got, so another run can use it for another step.
            return $"guid {NextKey($"{GuidSeries} {step}").Occurrence} undoing {step}";
        }

        return EpochOf(GuidSeries, index) is > 0 and var epoch
            ? $"guid {index} {epoch}"
            : $"guid {index}";
    }

    /// <summary>Returns the indexes of the ids that compensations can create from now on.</summary>
    /// <remarks>
    /// Until the first renewal, compensations continue the series of the code, as in earlier releases.
    /// A retry that gets further must not give those ids to its steps.
    /// </remarks>
    public Range ReserveGuids() => IsRenewed ? default : Guids..int.MaxValue;

    /// <summary>Returns the indexes of the ids that belong to no step yet.</summary>
    public Range TakeGuids()
    {
        var first = _takenGuids;
        _takenGuids = Guids;
        return first..Guids;
    }

    public StepKey NextKey(string name) =>
        KeyOf(name, CollectionsMarshal.GetValueRefOrAddDefault(_occurrences, name, out _)++);

    public StepKey KeyOf(string name, int occurrence) =>
        new(name, occurrence, EpochOf(name, occurrence));

    /// <summary>Returns the keys and ids of steps that precede the compensations.</summary>
    private static IEnumerable<IdRange> IdsOf(List<HistoryItem> items, HashSet<long> steps)
    {
        Dictionary<string, int> occurrences = [];
        var (taken, created) = (0, 0);
        foreach (var item in items.TakeWhile(item => item.Undoes is null))
        {
            created = Math.Max(created, item.Guids);
            if (item is not { HasEffects: true, IsOutput: false })
            {
                continue;
            }

            var occurrence = occurrences.GetValueOrDefault(item.Name);
            if (steps.Contains(item.Step))
            {
                yield return RangeOf(new(item.Name, occurrence, 0));
                yield return RangeOfGuids(taken..created);
            }

            occurrences[item.Name] = occurrence + 1;
            taken = created;
        }
    }

    private static long SeriesOf(string name) =>
        System.Buffers.Binary.BinaryPrimitives.ReadInt64LittleEndian(
            SHA256.HashData(Encoding.UTF8.GetBytes(name))
        );

    private int EpochOf(string name, int index)
    {
        if (history is not [{ Renewed: [_, ..] renewed }, ..])
        {
            return 0;
        }

        _renewed ??= renewed.ToLookup(range => range.Series);
        return (int)_renewed[SeriesOf(name)].Sum(range => range.Contains(index) ? range.Times : 0);
    }
}

/// <summary>Identifies a step across retries, which change its number.</summary>
/// <param name="Name">Name of the step. In a compensation, it includes the key of the undone step.</param>
/// <param name="Occurrence">Number of the earlier steps with this name.</param>
/// <param name="Epoch">Number of the retries that have repeated the step because it was undone.</param>
internal readonly record struct StepKey(string Name, int Occurrence, int Epoch)
{
    /// <summary>The text from which the idempotency key is derived. It must never change.</summary>
    public override string ToString() => $"key {Epoch} {Occurrence} {Name}";
}
