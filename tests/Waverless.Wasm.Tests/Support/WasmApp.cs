using System.Collections.Frozen;
using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Apps;
using Waverless.Contracts.Runtime;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Wasm.Support;

/// <summary>A loaded WebAssembly app with its runtime.</summary>
internal sealed class WasmApp : IAsyncDisposable
{
    private readonly WasmFunctionRuntime _runtime;
    private readonly AppVersion _version;

    private WasmApp(WasmFunctionRuntime runtime, AppVersion version, ILoadedApp loaded)
    {
        _runtime = runtime;
        _version = version;
        Loaded = loaded;
    }

    internal ILoadedApp Loaded { get; }

    internal TestHost Host { get; private set; } = new();

    internal TimeProvider Time { get; init; } = TimeProvider.System;

    internal static Task<WasmApp> LoadTextAsync(string wat, params string[] functions) =>
        LoadAsync(Wat.Assemble(wat), [.. functions.Select(name => Function(name))]);

    internal static async Task<WasmApp> LoadAsync(
        byte[] wasm,
        ImmutableArray<FunctionManifest> functions,
        string? filesFolder = null,
        WasmOptions? options = null,
        TimeProvider? time = null,
        ILogger<WasmFunctionRuntime>? logger = null,
        bool isRestored = false
    )
    {
        time ??= TimeProvider.System;
        var runtime = NewRuntime(options, time, logger);
        var version = Version(wasm, functions, filesFolder);
        version = version with { Package = version.Package with { IsRestored = isRestored } };
        try
        {
            var loaded = await runtime.LoadAsync(version, CancellationToken.None);
            return new WasmApp(runtime, version, loaded) { Time = time };
        }
        catch
        {
            runtime.Dispose();
            throw;
        }
    }

    internal static async Task<WasmApp> LoadManifestAsync(
        byte[] wasm,
        string yaml,
        WasmOptions? options = null,
        TimeProvider? time = null,
        string? filesFolder = null,
        params KeyValuePair<string, ReadOnlyMemory<byte>>[] files
    )
    {
        var manifest = ManifestReader.Parse(yaml, "app.yaml", "app").Single();
        var version = new AppVersion(
            AppPackage.Create(manifest, [new("app.wasm", wasm), .. files]),
            filesFolder
        );
        var runtime = NewRuntime(options, time);
        try
        {
            return new(runtime, version, await runtime.LoadAsync(version, default))
            {
                Time = time ?? TimeProvider.System,
            };
        }
        catch
        {
            runtime.Dispose();
            throw;
        }
    }

    internal static WasmFunctionRuntime NewRuntime(
        WasmOptions? options = null,
        TimeProvider? time = null,
        ILogger<WasmFunctionRuntime>? logger = null
    ) =>
        new(
            options ?? new WasmOptions(),
            time ?? TimeProvider.System,
            logger ?? NullLogger<WasmFunctionRuntime>.Instance
        );

    internal static AppVersion Version(
        byte[] wasm,
        ImmutableArray<FunctionManifest> functions,
        string? filesFolder = null
    )
    {
        var files = new Dictionary<string, ReadOnlyMemory<byte>> { ["app.wasm"] = wasm };
        var manifest = new AppManifest { Name = "app", Functions = functions };
        return new(new AppPackage(manifest, files.ToFrozenDictionary(), "hash"), filesFolder);
    }

    internal static FunctionManifest Function(
        string name,
        FunctionLimits? limits = null,
        InstanceMode instance = InstanceMode.Fresh
    ) =>
        new()
        {
            Name = name,
            Limits = limits ?? FunctionLimits.Default,
            Instance = instance,
        };

    internal async Task<InvocationResult> InvokeAsync(
        string function,
        Payload payload = default,
        TestHost? host = null,
        TimeSpan? timeout = null,
        CancellationToken ct = default
    )
    {
        Host = host ?? new TestHost();
        return await Loaded.InvokeAsync(Call(function, payload, timeout), Host, ct);
    }

    internal Invocation Call(
        string function,
        Payload payload = default,
        TimeSpan? timeout = null,
        Replay? replay = null,
        InvocationRequest? request = null,
        EventRecord? cause = null,
        Events.EventId id = default
    )
    {
        var manifest = _version.Package.Manifest.Find(function)!;
        return new Invocation
        {
            Id = 7,
            Address = new FunctionAddress("app", function),
            Function = manifest,
            FunctionIndex = _version.Package.Manifest.Functions.IndexOf(manifest),
            Home = new PartitionId("app", 0),
            Trigger = cause is null ? TriggerKind.Http : cause.Kind.ToTrigger(),
            Event = cause,
            EventId = id,
            Payload = payload,
            Replay = replay,
            Request = request,
            Deadline = Deadline.After(Time, timeout ?? TimeSpan.FromMinutes(5)),
        };
    }

    public async ValueTask DisposeAsync()
    {
        await Loaded.DisposeAsync();
        _runtime.Dispose();
    }
}
