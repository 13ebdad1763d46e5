using Microsoft.Extensions.Logging;
using Waverless.Wasm.Engine;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Modules;

/// <summary>
/// Caches the machine code of modules per engine configuration. Only files that this
/// class has written, and whose hash is still correct, are loaded. Uploaded files are never loaded
/// as machine code.
/// </summary>
internal sealed class ModuleCache
{
    private readonly ILogger _logger;
    private readonly CacheFolder? _folder;

    internal ModuleCache(WasmEngine engine, WasmOptions options, TimeProvider time, ILogger logger)
    {
        Engine = engine;
        _logger = logger;
        if (options.CacheFolder is { } path)
        {
            _folder = new CacheFolder(path, options.CacheBytesMax, time);
            if (!Try(_folder.Prepare))
            {
                _folder = null;
            }
        }
    }

    internal WasmEngine Engine { get; }

    /// <summary>Null if nothing is cached.</summary>
    internal string? Folder => _folder?.Path;

    /// <summary>Loads a module from the cache. Returns null if it is missing or invalid.</summary>
    /// <param name="hash">SHA-256 hash of everything that the module was made from.</param>
    /// <param name="shape">Imports and exports of the module.</param>
    internal CompiledModule? Find(byte[] hash, ModuleShape shape) =>
        _folder is null ? null : Load(_folder, NameOf(hash), hash, shape);

    /// <summary>Adds a module, which <see cref="Find"/> then returns for the same hash.</summary>
    internal void Add(byte[] hash, CompiledModule module)
    {
        if (_folder is null)
        {
            return;
        }

        Try(() =>
            module.Serialize(code =>
            {
                var head = new byte[CacheEntry.HeaderBytes + module.Metadata.Length];
                CacheEntry.WriteHeader(head, Engine.Fingerprint, hash, module.Metadata, code);
                module.Metadata.CopyTo(head, CacheEntry.HeaderBytes);
                _folder.Write(NameOf(hash), head, code);
            })
        );
    }

    private string NameOf(ReadOnlySpan<byte> hash) =>
        $"{Convert.ToHexStringLower(hash)}.{Engine.Fingerprint}";

    private CompiledModule? Load(CacheFolder from, string name, byte[] hash, ModuleShape shape)
    {
        using var entry = Read(from, name);
        if (entry is null)
        {
            return null;
        }

        var fingerprint = Engine.Fingerprint;
        var code = CacheEntry.Open(
            entry.Span,
            fingerprint,
            hash,
            out var metadata,
            out var refusal
        );
        if (refusal is null)
        {
            try
            {
                var module = CompiledModule.Load(Engine, code, shape);
                module.Metadata = metadata;
                return module;
            }
            catch (NativeWasmException e)
            {
                refusal = e.Failure.Headline;
            }
        }

        Log.CacheEntryUnusable(_logger, from.FileOf(name), refusal);
        Try(() => File.Delete(from.FileOf(name)));
        return null;
    }

    private PooledBytes? Read(CacheFolder from, string name)
    {
        PooledBytes? entry = null;
        Try(() => entry = from.Read(name));
        return entry;
    }

    /// <summary>
    /// Runs an operation on the cache and logs errors. Without the cache, apps start more slowly
    /// but still run.
    /// </summary>
    private bool Try(Action access)
    {
        try
        {
            access();
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Log.CacheUnusable(_logger, _folder!.Path, e.Message);
            return false;
        }
    }
}
