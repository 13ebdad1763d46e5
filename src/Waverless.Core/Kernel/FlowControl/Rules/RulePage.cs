using Waverless.Binary;
using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.Flow;

/// <summary>The rules that are stored in one record. Not changed after it has been stored.</summary>
/// <remarks>With pages, a change writes little, and a start reads few records.</remarks>
internal sealed class RulePage(int number)
{
    public const int Count = 64;

    /// <summary>Prefix of the records in the system area of <see cref="Partition"/>.</summary>
    public const string Prefix = "flow/";

    /// <summary>Number of the page with the lockouts.</summary>
    public const int OfLockouts = 0;

    private const byte Format = 1;

    public static PartitionId Partition => new(PartitionId.MetadataApp, 0);

    public int Number => number;

    /// <summary>Increases with each change. Time-based, so a restore does not repeat it.</summary>
    public long Version { get; init; }

    public Dictionary<RuleScope, Rule> Rules { get; init; } = [];

    public Dictionary<string, LimitSettings> Limits { get; init; } = [];

    /// <summary>
    /// The version that last resumed each limit or <see cref="NameOf"/>, and each <see cref="PauseOf"/>.
    /// </summary>
    /// <remarks>Earlier releases ignore these values, and drop them when they change the page.</remarks>
    public Dictionary<string, long> Resumes { get; init; } = [];

    public List<Lockout> Lockouts { get; init; } = [];

    public IEnumerable<RuleScope> Paused =>
        Rules
            .Where(one => one.Value.IsPaused)
            .Select(one => one.Key)
            .Concat(
                Lockouts.Select(one => new RuleScope(one.Scope.Closed.App, "", one.Scope.Tenant))
            );

    public static KvKey KeyOf(int number) => $"{Prefix}{number:D2}";

    /// <summary>Names an app or function. The name starts like those of the app's limits.</summary>
    public static string NameOf(string app, string? function) => $"{app}:/{function}";

    /// <summary>Returns the name in <see cref="Resumes"/> of the time at which a pause took effect.</summary>
    public static string PauseOf(string app, string? function) => $"{NameOf(app, function)}/paused";

    /// <summary>Returns the name in <see cref="Resumes"/> that marks the pause of an import.</summary>
    public static string ImportOf(RuleScope scope) =>
        $"{NameOf(scope.App ?? "", scope.Name)}/{scope.Key}/{(scope.IsTimer ? "timer" : "")}/imported";

    public static int NumberOf(string limit) => (int)(FrozenHash.Of(limit) % Count);

    public static int NumberOf(RuleScope scope) =>
        (int)(FrozenHash.Of(scope.App + "/" + scope.Name, scope.Key) % Count);

    /// <summary>Reads the pages whose keys have a prefix.</summary>
    public static async Task<List<RulePage>> ReadAsync(
        IStorageEngine engine,
        KvKey prefix,
        CancellationToken ct
    )
    {
        var (pages, range) = (new List<RulePage>(), KvRange.Prefix(prefix, Count));
        for (KvKey? next = range.From; next is { } from; )
        {
            var found = await engine.ScanAsync(
                Partition,
                range.ContinueAt(from),
                ReadOptions.System,
                ct
            );
            pages.AddRange(found.Entries.Select(entry => Decode(entry.Value)));
            next = found.Next;
        }

        return pages;
    }

    /// <exception cref="StorageException">The record is damaged or has a later format.</exception>
    public static RulePage Decode(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Span is not [Format, < Count, ..])
        {
            throw new StorageException(
                StorageError.NewerFormat,
                "The flow rules have an unknown format. Update this node to the release that stored them."
            );
        }

        try
        {
            return BinaryFields.Read(bytes[1..], Read);
        }
        catch (Exception failure)
            when (failure is IOException or FormatException or ArgumentException)
        {
            throw new StorageException(
                StorageError.Corrupted,
                "The flow rules are damaged. Restore a backup.",
                failure
            );
        }
    }

    /// <summary>Adds the page to a commit and applies it. Returns false if a condition has failed.</summary>
    /// <exception cref="StorageException">The page may not have been stored.</exception>
    public async Task<bool> WriteAsync(IStorageEngine engine, Commit commit, CancellationToken ct)
    {
        commit.Put(KeyOf(number).Span, Encode(), KeyArea.System);
        var result = await engine.CommitAsync(Partition, commit, ct);
        return result.Status is CommitStatus.Committed or CommitStatus.ConditionFailed
            ? result.IsCommitted
            : throw new StorageException(
                StorageError.Unavailable,
                $"Storing the flow rules failed: {result.Reason ?? $"{result.Status}"}"
            );
    }

    public byte[] Encode() =>
        BinaryFields.Write(writer =>
        {
            writer.Write(Format);
            writer.Write((byte)number);
            writer.Write(Version);
            writer.WriteList(Rules, one => Write(writer, one.Key, one.Value));
            writer.WriteList(Limits, one => Write(writer, one.Key, one.Value));
            writer.WriteList(
                Resumes,
                one =>
                {
                    writer.Write(one.Key);
                    writer.Write(one.Value);
                }
            );
            if (Lockouts.Count > 0)
            {
                writer.WriteList(Lockouts, one => Write(writer, one));
            }
        });

    private static RulePage Read(BinaryReader reader) =>
        new(reader.ReadByte())
        {
            Version = reader.ReadInt64(),
            Rules = reader.ReadList(() => ReadRule(reader)).ToDictionary(),
            Limits = reader.ReadList(() => (reader.ReadString(), ReadLimit(reader))).ToDictionary(),
            Resumes =
                reader.BaseStream.Position < reader.BaseStream.Length
                    ? reader
                        .ReadList(() => (reader.ReadString(), reader.ReadInt64()))
                        .ToDictionary()
                    : [],
            Lockouts =
                reader.BaseStream.Position < reader.BaseStream.Length
                    ? [.. reader.ReadList(() => ReadLockout(reader))]
                    : [],
        };

    // An empty text and -1 stand for null.
    private static void Write(BinaryWriter writer, RuleScope scope, Rule rule)
    {
        writer.Write(scope.App ?? "");
        writer.Write(scope.Name ?? "");
        writer.Write(scope.Key ?? "");
        writer.Write(scope.IsTimer);
        writer.Write(rule.IsPaused);
        writer.Write(rule.Weight ?? -1);
        writer.Write(rule.BacklogMax ?? -1);
    }

    private static void Write(BinaryWriter writer, Lockout lockout)
    {
        writer.Write(lockout.Scope.App ?? "");
        writer.Write(lockout.Scope.Tenant ?? "");
        writer.Write((byte)lockout.Kind);
        writer.Write(lockout.Version);
    }

    private static Lockout ReadLockout(BinaryReader reader) =>
        new(
            new(ReadText(reader), ReadText(reader)),
            (LockoutKind)reader.ReadByte(),
            reader.ReadInt64()
        );

    private static string? ReadText(BinaryReader reader) =>
        reader.ReadString() is [_, ..] text ? text : null;

    private static (RuleScope, Rule) ReadRule(BinaryReader reader)
    {
        string? Text() => ReadText(reader);
        return (
            new(Text(), Text(), Text(), reader.ReadBoolean()),
            new(
                reader.ReadBoolean(),
                reader.ReadDouble() is >= 0 and var weight ? weight : null,
                reader.ReadInt64() is >= 0 and var quota ? quota : null
            )
        );
    }

    private static void Write(BinaryWriter writer, string name, LimitSettings limit)
    {
        writer.Write(name);
        writer.Write(limit.Concurrency ?? -1);
        writer.Write(limit.ConcurrencyPerKey ?? -1);
        foreach (var rate in new[] { limit.Rate, limit.RatePerKey })
        {
            writer.Write(rate?.Count ?? -1);
            if (rate is not null)
            {
                writer.Write(rate.Period.Ticks);
            }
        }

        writer.Write(limit.CircuitBreaker?.Failures ?? -1);
        if (limit.CircuitBreaker is { } breaker)
        {
            writer.Write(breaker.Pause.Ticks);
            writer.Write(breaker.IsPerKey);
        }
    }

    private static LimitSettings ReadLimit(BinaryReader reader)
    {
        int? Value() => reader.ReadInt32() is >= 0 and var value ? value : null;
        LimitRate? Rate() => Value() is { } count ? new(count, new(reader.ReadInt64())) : null;
        return new()
        {
            Concurrency = Value(),
            ConcurrencyPerKey = Value(),
            Rate = Rate(),
            RatePerKey = Rate(),
            CircuitBreaker = Value() is { } failures
                ? new(failures, new(reader.ReadInt64()), reader.ReadBoolean())
                : null,
        };
    }
}
