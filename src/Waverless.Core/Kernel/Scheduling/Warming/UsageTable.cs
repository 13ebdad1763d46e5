using System.Buffers.Binary;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Binary;
using Waverless.Concurrency;

namespace Waverless.Scheduling.Warming;

/// <summary>Stores the idle times and relations of a node's apps.</summary>
internal interface IUsageStore
{
    /// <summary>Where the content is stored, for messages.</summary>
    string Location { get; }

    /// <summary>Returns the stored content. Null if there is none.</summary>
    byte[]? Read();

    /// <summary>Replaces the content atomically.</summary>
    void Write(byte[] content);
}

/// <summary>
/// Keeps the idle times and relations of the deployed apps across versions and restarts. Thread-safe.
/// </summary>
/// <remarks>The stored content is a format byte, the apps, and a hash of both.</remarks>
internal sealed class UsageTable(
    AppCatalog catalog,
    IUsageStore? store,
    BackgroundHealth health,
    ILogger logger
)
{
    private static readonly WorkKind Work = new(
        "usage_save",
        "Saving the idle times in",
        "More calls wait for a cold start after a restart."
    );

    private const byte Format = 1;

    private readonly Lock _lock = new();
    private readonly Lock _saving = new();
    private Dictionary<string, Entry>? _entries;
    private bool _isWorthSaving;
    private int _warmable;

    /// <summary>Whether a deployed app implements <see cref="IWarmableApp"/>.</summary>
    public bool HasWarmableApps => _warmable > 0;

    /// <summary>Whether the measurements differ from the stored ones.</summary>
    public bool HasChanged { get; set; }

    /// <summary>Attaches the measurements to new versions, and drops those of removed apps.</summary>
    public void OnAppChanged(string app)
    {
        lock (_lock)
        {
            var apps = catalog.Current.Apps;
            var changed = _entries is null ? apps.Keys : [app];
            _entries ??= Load();
            foreach (var name in changed)
            {
                var (before, after) = (
                    _entries.GetValueOrDefault(name),
                    apps.GetValueOrDefault(name)
                );
                _warmable +=
                    (after?.Loaded is IWarmableApp ? 1 : 0)
                    - (before?.App?.Loaded is IWarmableApp ? 1 : 0);
                if (after is null)
                {
                    HasChanged |= _entries.Remove(name);
                }
                else
                {
                    _entries[name] = Attach(after, before);
                }
            }

            _isWorthSaving |= HasWarmableApps;
        }
    }

    /// <summary>Stores the measurements if they have changed. Reports failures to the health.</summary>
    public void Save()
    {
        lock (_saving)
        {
            if (store is null || !HasChanged || !_isWorthSaving)
            {
                return;
            }

            try
            {
                HasChanged = false;
                store.Write(Encode());
                health.Clear(Work, store.Location);
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                HasChanged = true;
                health.Fail(Work, store.Location, failure.Message);
            }
        }
    }

    private Entry Attach(DeployedApp app, Entry? before)
    {
        var entry = new Entry(app, app.Loaded is IWarmableApp ? before?.Usage ?? new() : null);
        app.Warmth.Usage = entry.Usage;
        foreach (var (name, function) in app.Functions)
        {
            var relations = before?.Functions.GetValueOrDefault(name) ?? new(catalog);
            entry.Functions[name] = relations;
            function.Relations = relations;
        }

        return entry;
    }

    private byte[] Encode()
    {
        using var content = new MemoryStream();
        using var writer = new BinaryWriter(content);
        writer.Write(Format);
        lock (_lock)
        {
            // An app can be deployed long after the node has started.
            var oldestMs =
                _entries!.Values.Max(entry => entry.Usage?.LastUsedMs)
                - (7 * TimeSpan.MillisecondsPerDay);
            var kept = _entries.Where(pair =>
                pair.Value.App is not null || pair.Value.Usage?.LastUsedMs > oldestMs
            );
            foreach (var (name, entry) in kept)
            {
                writer.Write(name);
                writer.Write(entry.Usage is not null);
                if (entry.Usage is { } usage)
                {
                    writer.Write(usage.LastUsedMs);
                    writer.Write(usage.Bytes);
                    writer.Write(usage.StartMs);
                    usage.IdleTimes.Write(writer);
                }

                writer.Write(entry.Functions.Count);
                foreach (var (function, relations) in entry.Functions)
                {
                    writer.Write(function);
                    relations.Write(writer);
                }
            }
        }

        writer.Write(FrozenHash.Of(content.ToArray()));
        return content.ToArray();
    }

    private Dictionary<string, Entry> Load()
    {
        try
        {
            return store?.Read() is { } content ? Decode(content) : [];
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            Log.UsageUnreadable(logger, store!.Location, failure.Message);
            HasChanged = _isWorthSaving = true;
            return [];
        }
    }

    private Dictionary<string, Entry> Decode(byte[] content)
    {
        var end = content.Length - sizeof(ulong);
        if (
            end < 1
            || content[0] != Format
            || BinaryPrimitives.ReadUInt64LittleEndian(content.AsSpan(end))
                != FrozenHash.Of(content.AsSpan(0, end))
        )
        {
            throw new InvalidDataException("The content is damaged or has a newer format.");
        }

        var entries = new Dictionary<string, Entry>();
        using var reader = new BinaryReader(new MemoryStream(content, 1, end - 1));
        while (reader.BaseStream.Position < reader.BaseStream.Length)
        {
            var name = reader.ReadString();
            var entry = entries[name] = new(null, reader.ReadBoolean() ? new() : null);
            if (entry.Usage is { } usage)
            {
                usage.LastUsedMs = reader.ReadInt64();
                usage.Bytes = reader.ReadInt64();
                usage.StartMs = reader.ReadInt64();
                usage.IdleTimes.Read(reader);
            }

            for (var left = reader.ReadInt32(); left > 0; left--)
            {
                (entry.Functions[reader.ReadString()] = new(catalog)).Read(reader);
            }
        }

        return entries;
    }

    /// <summary>The measurements of an app. <c>App</c> is null until the app is deployed.</summary>
    private sealed record Entry(DeployedApp? App, AppUsage? Usage)
    {
        public Dictionary<string, FunctionRelations> Functions { get; } = [];
    }
}
