using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;
using Waverless.Wasm;
using Waverless.Wasm.Engine;
using Waverless.Wasm.Modules;

namespace Waverless.Scripts.Sandboxes;

/// <summary>Stores bytes beside the compiled modules, with the same checks and size limit.</summary>
/// <remarks>Thread-safe. Failures are logged, and count as missing entries.</remarks>
internal sealed partial class SandboxCache(WasmOptions options, TimeProvider time, ILogger logger)
{
    /// <summary>Must be changed with the format of <see cref="ImagePages"/>.</summary>
    private static readonly string Fingerprint = $"scripts 1 {ImagePages.PageBytes}".PadRight(
        EngineFingerprint.Length
    );

    private readonly CacheFolder? _folder = options.CacheFolder is { } path
        ? new(path, options.CacheBytesMax, time)
        : null;
    private bool _hasWarned;

    /// <summary>Returns an entry. Null if it is missing or damaged.</summary>
    public byte[]? Read(string key) => Read(key, content => content.ToArray());

    /// <summary>Converts an entry without copying it. The bytes are valid only during the call.</summary>
    public T? Read<T>(string key, Func<ReadOnlyMemory<byte>, T> convert)
        where T : class
    {
        T? content = null;
        Access(
            key,
            (folder, name, hash) =>
            {
                using var entry = folder.Read(name);
                if (entry is null)
                {
                    return;
                }

                var bytes = CacheEntry.Open(entry.Span, Fingerprint, hash, out _, out var refusal);
                if (refusal is null)
                {
                    entry.Span.Overlaps(bytes, out var start);
                    content = convert(entry.Memory.Slice(start, bytes.Length));
                    return;
                }

                LogDamaged(logger, name, refusal);
                File.Delete(folder.FileOf(name));
            }
        );
        return content;
    }

    /// <summary>Adds or replaces an entry, and waits until it is on disk.</summary>
    public void Write(string key, ReadOnlyMemory<byte> content) =>
        Access(
            key,
            (folder, name, hash) =>
            {
                var header = new byte[CacheEntry.HeaderBytes];
                CacheEntry.WriteHeader(header, Fingerprint, hash, [], content.Span);
                folder.Write(name, header, content.Span);
            }
        );

    [LoggerMessage(
        7005,
        LogLevel.Warning,
        "The entry {Name} in the cache of scripts cannot be used ({Reason}). It is created again."
    )]
    private static partial void LogDamaged(ILogger logger, string name, string reason);

    [LoggerMessage(
        7006,
        LogLevel.Warning,
        "The cache of scripts {Folder} cannot be used ({Reason}). Scripts start more slowly."
    )]
    private static partial void LogUnusable(ILogger logger, string folder, string reason);

    private void Access(string key, Action<CacheFolder, string, byte[]> access)
    {
        if (_folder is null)
        {
            return;
        }

        try
        {
            var hash = SHA256.HashData(Encoding.UTF8.GetBytes(Fingerprint + key));
            _folder.Prepare();
            access(_folder, Convert.ToHexStringLower(hash) + ".script", hash);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (!Interlocked.Exchange(ref _hasWarned, true))
            {
                LogUnusable(logger, _folder.Path, e.Message);
            }
        }
    }
}
