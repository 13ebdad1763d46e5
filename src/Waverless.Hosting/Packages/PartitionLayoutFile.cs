using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Storage.Native;

namespace Waverless.Hosting.Packages;

/// <summary>
/// Stores the partition settings of apps. The file is next to the uploaded packages, so backups
/// include it. A standalone node omits apps that have never had more than one partition.
/// Thread-safe.
/// </summary>
/// <param name="folder">Folder of the uploaded packages.</param>
/// <param name="logger">The logger.</param>
internal sealed class PartitionLayoutFile(string folder, ILogger logger) : IPartitionLayouts
{
    public const string Name = "partitions.json";

    /// <summary>Of this many apps, at most one new app with one partition is missing from the file.</summary>
    private const int AppsPerUnwritten = 128;

    private readonly Lock _lock = new();
    private readonly string _file = Path.Combine(folder, Name);
    private Dictionary<string, StoredLayout>? _apps;
    private int _unwritten;
    private bool _isUnread;

    /// <inheritdoc/>
    public PartitionLayout? Find(string app)
    {
        lock (_lock)
        {
            return Apps.GetValueOrDefault(app)?.ToLayout();
        }
    }

    /// <inheritdoc/>
    public void Save(string app, PartitionLayout layout)
    {
        lock (_lock)
        {
            // A write for each of thousands of new apps would take quadratic time. After a restart, the
            // node reads a missing layout from the app's first partition, as a new node does.
            var canWait = layout.IsSingle && !Apps.ContainsKey(app);
            Apps[app] = StoredLayout.Of(layout);
            if (!canWait || ++_unwritten > Apps.Count / AppsPerUnwritten)
            {
                Write();
            }
        }
    }

    /// <inheritdoc/>
    public void Remove(string app)
    {
        lock (_lock)
        {
            if (Apps.Remove(app))
            {
                Write();
            }
        }
    }

    private void Write()
    {
        _unwritten = 0;
        foreach (var (app, layout) in _isUnread ? Read() : [])
        {
            Apps.TryAdd(app, layout);
        }

        if (_isUnread)
        {
            // A new file would lack the layouts of the other apps.
            return;
        }

        try
        {
            FolderSync.Create(folder);
            AtomicFile.Write(
                _file,
                JsonSerializer.SerializeToUtf8Bytes(
                    Apps,
                    StoredLayoutJson.Default.DictionaryStringStoredLayout
                )
            );
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The app works without the file. Its first partition also stores the layout.
            Log.PackageFileFailed(logger, e, _file);
        }
    }

    private Dictionary<string, StoredLayout> Apps => _apps ??= Read();

    private Dictionary<string, StoredLayout> Read()
    {
        _isUnread = false;
        try
        {
            if (DiskFiles.Read(_file) is { } json)
            {
                var apps = JsonSerializer.Deserialize(
                    json,
                    StoredLayoutJson.Default.DictionaryStringStoredLayout
                );
                return new(apps ?? [], StringComparer.Ordinal);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            _isUnread = e is not JsonException;
            Log.PackageFileFailed(logger, e, _file);
        }

        return new(StringComparer.Ordinal);
    }
}

/// <summary>The stored form of an app's partition settings.</summary>
/// <param name="Partitions">Number of partitions.</param>
/// <param name="Keys">
/// Maps each key pattern to the index of the placeholder that selects the partition.
/// </param>
internal sealed record StoredLayout(int Partitions, Dictionary<string, int>? Keys)
{
    /// <inheritdoc cref="AppManifest.IsKeyed"/>
    public bool IsKeyed { get; init; }

    public static StoredLayout Of(PartitionLayout layout) =>
        new(
            layout.Count,
            layout.Rules.ToDictionary(rule => rule.Pattern.Text, rule => rule.Placeholder)
        )
        {
            IsKeyed = layout.IsKeyed,
        };

    /// <summary>Returns the settings, or null if they are not valid.</summary>
    public PartitionLayout? ToLayout()
    {
        var rules = new List<PartitionRule>();
        foreach (var (text, placeholder) in Keys ?? [])
        {
            if (
                !KeyPattern.TryParse(text, out var pattern, out _)
                || placeholder < 0
                || placeholder >= pattern.PlaceholderCount
            )
            {
                return null;
            }

            rules.Add(new PartitionRule(pattern, placeholder));
        }

        return Partitions is > 0 and <= AppManifest.PartitionsMax
            ? new PartitionLayout(Partitions, rules, IsKeyed)
            : null;
    }
}

[JsonSerializable(typeof(Dictionary<string, StoredLayout>))]
internal sealed partial class StoredLayoutJson : JsonSerializerContext;
