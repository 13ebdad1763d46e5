using System.Buffers;
using System.Text;
using Waverless.Apps;
using Waverless.Kv;
using static System.FormattableString;

namespace Waverless.Splitting;

/// <summary>Names the keys and built-in functions of runs. All names are part of the stored format.</summary>
internal static class SplitKeys
{
    /// <summary>Number of slots over which the parts of an input are spread.</summary>
    public const int PartSlots = 64;

    public const int NameLengthMax = 80;

    private static readonly SearchValues<char> NameCharacters = SearchValues.Create(
        "-0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
    );

    /// <summary>The keys that a run removes at its end. The first placeholder is the slot.</summary>
    public static KeyPattern Intermediate { get; } = KeyPattern.Parse("~split/{}/{*}");

    public static bool IsName(string name) =>
        name.Length is > 0 and <= NameLengthMax && !name.AsSpan().ContainsAnyExcept(NameCharacters);

    /// <summary>Returns the name of a run, which is the first placeholder of a key.</summary>
    public static string NameIn(KeyPattern pattern, ReadOnlySpan<byte> key) =>
        pattern.TryCapture(key, 0, out var name) ? Encoding.UTF8.GetString(key[name]) : "";

    /// <summary>Returns a number of consecutive slots. The slots of parts wrap around.</summary>
    public static IEnumerable<int> Slots(int first, int count) =>
        Enumerable.Range(first, count).Select(slot => slot % Math.Max(count, PartSlots));

    public static string CoordinatorOf(string function) => $"{function}.run";

    public static string SplitterOf(string function) => $"{function}.split";

    public static KeyPattern RecordsOf(string function) => KeyPattern.Parse(Record(function, "{}"));

    public static string Record(string function, string name) => $"~split-run/{function}/{name}";

    public static KeyPattern LeasesOf(string function) =>
        KeyPattern.Parse(Lease(new(function, "{}", "{}")));

    public static string Lease(RunId run) => $"~split-lease/{run.Function}/{run.Name}/{run.Token}";

    /// <summary>Returns the prefix of all keys that a run has in a slot.</summary>
    public static string Slot(RunId run, int slot) => Invariant($"~split/{slot}/{run.Token}/");

    /// <summary>Returns the key that is empty while a task is open, and not empty after its commit.</summary>
    public static string Marker(StageTask task) =>
        Marker(task.Run, task.Slot, task.Function, task.Number);

    /// <inheritdoc cref="Marker(StageTask)"/>
    public static string Marker(RunId run, int slot, string function, int number) =>
        Invariant($"{Slot(run, slot)}{function}/{number}");

    /// <summary>Returns the prefix of the keys that locate a run's files, in the run's partition.</summary>
    public static string Outputs(RunId run) => $"~split/{run.Name}/{run.Token}.files/";

    /// <summary>Returns the prefix of the input that one slot has for a task.</summary>
    public static string Input(RunId run, int slot, string function, int number) =>
        Invariant($"{Slot(run, slot)}{function}/{number}/");

    /// <summary>Adds the bytes that a task contributes to an input, in as many values as they need.</summary>
    public static void AddInput(
        this KvBatch batch,
        string prefix,
        int source,
        ReadOnlySpan<byte> bytes,
        int valueBytesMax
    )
    {
        for (var chunk = 0; !bytes.IsEmpty; chunk++)
        {
            var length = Math.Min(bytes.Length, valueBytesMax);
            batch.Set(
                KvKey.FromString(Invariant($"{prefix}{source:D10}-{chunk:D10}")),
                bytes[..length]
            );
            bytes = bytes[length..];
        }
    }

    /// <summary>Returns the text with which all outputs of a run begin.</summary>
    public static string OutputPrefix(string pattern, string name)
    {
        var literals = pattern.Split("{}");
        return literals[0] + name + literals[1];
    }

    public static string Output(string pattern, string name, int share)
    {
        var literals = pattern.Split("{}");
        return Invariant($"{literals[0]}{name}{literals[1]}{share}{literals[2]}");
    }
}
