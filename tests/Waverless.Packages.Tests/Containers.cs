using System.Text.Json;

namespace Waverless.Packages;

/// <summary>
/// Builds and runs container images without a container engine, with buildah in a chroot. Images are
/// stored in a temporary folder.
/// </summary>
public sealed class Containers(Feed feed) : IAsyncLifetime
{
    internal string Folder { get; } = Path.Combine(feed.Folder, "containers");

    /// <summary>The reason why images cannot be built here. Null if they can.</summary>
    internal static string? MissingReason { get; } =
        !Environment.IsPrivilegedProcess ? "Containers need root."
        : !File.Exists("/usr/bin/buildah") || !File.Exists("/usr/sbin/debootstrap")
            ? "On Debian: apt-get install buildah debootstrap"
        : null;

    internal Commands Commands { get; } =
        feed.Commands.With(
            ("CONTAINERS_STORAGE_CONF", Path.Combine(feed.Folder, "containers", "storage.conf")),
            ("BUILDAH_ISOLATION", "chroot")
        );

    public async ValueTask InitializeAsync()
    {
        if (MissingReason is not null || !DeepRun.IsSelected)
        {
            return;
        }

        Directory.CreateDirectory(Folder);
        await File.WriteAllTextAsync(
            Path.Combine(Folder, "storage.conf"),
            $"""
            [storage]
            driver = "vfs"
            graphroot = "{Folder}/images"
            runroot = "{Folder}/run"
            """
        );
        var script = Path.Combine(Feed.Repository, "tests/Waverless.Packages.Tests/base-image.sh");
        await Commands.RunAsync(Folder, script);
    }

    public ValueTask DisposeAsync() => default;

    /// <summary>Exports an image to a folder, and returns the folder.</summary>
    internal async Task<string> ExportAsync(string image)
    {
        var folder = Path.Combine(Folder, "exported");
        await Commands.RunAsync(Folder, "buildah", "push", image, $"oci:{folder}:latest");
        return folder;
    }

    /// <summary>Starts a container of an image, with the network of this machine.</summary>
    internal async Task<RunningHost> RunAsync(string image, PostgresServer database)
    {
        var created = await Commands.RunAsync(Folder, "buildah", "from", "--quiet", image);
        var container = created.Trim().Split('\n')[^1];
        using var settings = JsonDocument.Parse(
            await Commands.RunAsync(Folder, "buildah", "inspect", container)
        );
        var entry = settings
            .RootElement.GetProperty("OCIv1")
            .GetProperty("config")
            .GetProperty("Entrypoint")
            .Deserialize<string[]>();

        // The user of the container needs access to the socket of the database.
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(
                database.Folder,
                File.GetUnixFileMode(database.Folder)
                    | UnixFileMode.GroupExecute
                    | UnixFileMode.OtherExecute
            );
        }

        var port = FreePorts.Find();
        string[] variables =
        [
            $"ASPNETCORE_HTTP_PORTS={port}",
            "Waverless__Postgres__ConnectionString=Host=/db;Username=postgres;Database=postgres",
        ];
        return await RunningHost.StartAsync(
            Commands,
            Folder,
            $"http://localhost:{port}",
            [
                "buildah",
                "run",
                "--volume",
                $"{database.Folder}:/db",
                .. variables.SelectMany(variable => new[] { "--env", variable }),
                container,
                "--",
                .. entry!,
            ]
        );
    }
}
