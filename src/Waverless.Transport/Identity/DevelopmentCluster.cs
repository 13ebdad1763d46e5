using System.Security.Cryptography;

namespace Waverless.Transport.Identity;

/// <summary>
/// Provides a certificate authority for a cluster on a developer's machine. The first process
/// creates the authority in a folder, and the other processes load it from there. Do not use this
/// class in production, where only one machine should store the authority's key.
/// </summary>
internal static class DevelopmentCluster
{
    private const string AuthorityFile = "authority.pem";
    private const string LockFile = "authority.lock";
    private static readonly TimeSpan LockTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LockRetryDelay = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// Opens the authority in a folder, or creates it. Several processes can call this at the same
    /// time.
    /// </summary>
    /// <param name="folder">
    /// Folder of the authority. If it does not exist, it is created with access for its owner only
    /// (except on Windows).
    /// </param>
    /// <param name="cluster">Name of the cluster.</param>
    /// <param name="time">Clock for validity periods. Null for the system clock.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="IOException">
    /// The folder cannot be used, or its file does not contain an authority.
    /// </exception>
    public static async Task<ClusterAuthority> OpenAsync(
        string folder,
        string cluster,
        TimeProvider? time = null,
        CancellationToken ct = default
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(folder);
        ClusterName.Check(cluster);
        time ??= TimeProvider.System;
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(folder);
        }
        else
        {
            Directory.CreateDirectory(
                folder,
                UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
            );
        }

        var path = Path.Combine(folder, AuthorityFile);
        await using var held = await LockAsync(Path.Combine(folder, LockFile), time, ct);
        if (File.Exists(path))
        {
            return await LoadAsync(path, time, ct);
        }

        var made = ClusterAuthority.Create(cluster, time);
        await SaveAsync(path, made.ExportPem(), ct);
        return made;
    }

    private static async Task<ClusterAuthority> LoadAsync(
        string path,
        TimeProvider time,
        CancellationToken ct
    )
    {
        var pem = await File.ReadAllTextAsync(path, ct);
        try
        {
            return ClusterAuthority.FromPem(pem, time);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw new IOException(
                $"{path} does not contain a CA certificate and its private key: {e.Message}",
                e
            );
        }
    }

    private static async Task SaveAsync(string path, string pem, CancellationToken ct)
    {
        var temporary = path + ".new";
        var creating = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            creating.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        await using (var file = new FileStream(temporary, creating))
        {
            await file.WriteAsync(System.Text.Encoding.ASCII.GetBytes(pem), ct);
            file.Flush(flushToDisk: true);
        }

        File.Move(temporary, path);
    }

    private static async Task<FileStream> LockAsync(
        string path,
        TimeProvider time,
        CancellationToken ct
    )
    {
        var began = time.GetTimestamp();
        while (true)
        {
            try
            {
                return new FileStream(
                    path,
                    FileMode.OpenOrCreate,
                    FileAccess.ReadWrite,
                    FileShare.None
                );
            }
            catch (IOException) when (time.GetElapsedTime(began) < LockTimeout)
            {
                await Task.Delay(LockRetryDelay, time, ct);
            }
        }
    }
}
