using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Workflows;

namespace Waverless.Search;

/// <summary>Lists each status under all terms that find it. The keys are part of the disk format.</summary>
/// <remarks>
/// A term combines a tenant, a state, and a function or tag, each of which is optional. A key consists of the
/// term's hash and the <see cref="FoundWork.Position"/>. The value is the tenant, for its erasure.
/// </remarks>
internal sealed class SearchIndex : IRecordIndex
{
    public const string Entries = "search/by/";
    public const string Mark = "search/mark";

    private const int HashBytes = 9;
    private const int HashChars = 12;

    public KvKey[] Sources { get; } = [new(JobRecords.Prefix.ToArray()), WorkflowKeys.StatusPrefix];

    public KvKey EntryPrefix { get; } = Entries;

    public int ListBytes => Entries.Length + HashChars;

    public KvKey MarkKey { get; } = Mark;

    /// <summary>Returns the prefix of the entries of a term.</summary>
    public static string TermOf(bool isJob, string? tenant, int? state, string subject)
    {
        var term = string.Create(
            CultureInfo.InvariantCulture,
            $"{isJob}\n{tenant}\n{state}\n{subject}"
        );
        return Entries
            + Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(term)), 0, HashBytes);
    }

    public static IEnumerable<string> SubjectsOf(string? function, IEnumerable<string> tags) =>
        tags.Select(tag => $"#{tag}").Concat(function is null ? [] : [$"/{function}"]);

    public static KvKey KeyOf(string term, string position) =>
        new(Encoding.Latin1.GetBytes(term + position));

    public static string PositionOf(KvEntry entry) =>
        Encoding.Latin1.GetString(entry.Key.Span[(Entries.Length + HashChars)..]);

    /// <summary>Returns the value of the <see cref="IndexMark"/>. Null if it is absent or outdated.</summary>
    public static async ValueTask<ulong?> ReadMarkAsync(RecordReader store, CancellationToken ct)
    {
        ulong revision;
        using (var snapshot = await store.Engine.SnapshotAsync(store.Home, ReadOptions.System, ct))
        {
            revision = snapshot.Number;
        }

        return
            await store.ReadEntryAsync(Encoding.UTF8.GetBytes(Mark), ct) is { } mark
            && mark.Number >= revision
            ? IndexMark.Decode(mark.Value.Span)
            : null;
    }

    public KvEntry[] EntriesOf(KvEntry source)
    {
        if (FoundWork.Read(new("", 0), source, hasDetails: false) is not { } work)
        {
            return [];
        }

        // Only the reader knows whether the partition keys of the app are its tenants.
        var owners = Encoding.UTF8.GetBytes($"{work.Key}/{work.Tenant}");
        return
        [
            .. from tenant in new[] { null, work.Tenant, work.Key }.Distinct()
            from state in new int?[] { null, work.State }
            from subject in SubjectsOf(work.Function, work.Tags).Append("")
            let term = TermOf(work.Status is Job, tenant, state, subject)
            select new KvEntry(KeyOf(term, work.Position), owners, 0),
        ];
    }
}

/// <summary>The records of the index, which a node without the index must also erase.</summary>
internal sealed class SearchKind() : RecordKind("search/", RecordExport.None, null)
{
    public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) =>
        record.Key != SearchIndex.Mark
        && Encoding.UTF8.GetString(record.Value.Span).Split('/') is [var key, var tenant]
            ? owner.Is(owner.IsKeyed && key is not "" ? key : tenant)
            : default;

    // Only a node without the index can leave an entry behind, so progress does not count entries.
    public override bool Erase(Commit commit, ReadOnlySpan<byte> key)
    {
        commit.Delete(key, KeyArea.System);
        return false;
    }
}
