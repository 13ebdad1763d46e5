using Waverless.ReleaseNode.Recording;

namespace Waverless.Releases;

/// <summary>A file RELEASE/PROGRAM.STORE.zip in the folder Recorded.</summary>
internal sealed class Recording(string name)
{
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Recorded");

    private readonly string[] _file = Path.GetFileName(name).Split('.');

    public static IEnumerable<string> Names =>
        from file in Directory.GetFiles(Folder, "*.zip", SearchOption.AllDirectories).Order()
        select Path.ChangeExtension(Path.GetRelativePath(Folder, file), null).Replace('\\', '/');

    /// <summary>The version, and the level if the host had one, such as 1.4.0-level-1.3.</summary>
    public string Release { get; } = name.Split('/')[0];

    public string Program => _file[0];

    public string StoreKind => _file[1];

    /// <summary>Whether the release is this one or later. The first release has no number.</summary>
    public bool IsSince(int major, int minor) =>
        Version.TryParse(Release.Split('-')[0], out var version)
        && version >= new Version(major, minor);

    /// <summary>Skips the test if the database's server is not installed.</summary>
    public Store Load()
    {
        var missing = StoreKind.Split('-')[0] switch
        {
            "postgres" => PostgresServer.MissingReason,
            "mariadb" => MariaDbServer.MissingReason,
            _ => null,
        };
        Assert.SkipWhen(missing is not null, $"{missing}");
        var store = new Store(StoreKind);
        try
        {
            store.Load(Path.Combine(Folder, $"{name}.zip"));
            return store;
        }
        catch
        {
            store.Dispose();
            throw;
        }
    }

    /// <summary>Starts today's host, ten minutes after the recording.</summary>
    public Task<RecordedHost> ContinueAsync(Store store, params string[] settings)
    {
        if (Release == "6924a7f")
        {
            // This release did not write the file LASTWRITE yet.
            NodeLog.Expect(LogId.LastWriteMissing);
        }

        return RecordedHost.StartAsync(
            Program,
            store,
            "read",
            Clock.At(10),
            ["Logging:Console:LogLevel:Default=None", .. settings]
        );
    }
}
