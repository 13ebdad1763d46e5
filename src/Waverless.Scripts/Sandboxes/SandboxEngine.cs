using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using Waverless.Wasm.Binary;
using Waverless.Wasm.Modules;

namespace Waverless.Scripts.Sandboxes;

/// <summary>A compiled script engine with its imports. Thread-safe.</summary>
internal sealed class SandboxEngine(
    SandboxHost host,
    string name,
    EngineModule module,
    SandboxImport[] imports
)
{
    // Each reference is also the lock that lets only one host of the process warm the image.
    private static readonly ConcurrentDictionary<
        (string Key, bool IsPortable),
        WeakReference<BaseMemory?>
    > Images = new();

    public SandboxHost Host => host;

    public string Name => name;

    public EngineModule Module => module;

    public ModuleShape Shape => module.Source.Shape;

    /// <summary>Implementations of <see cref="EngineModule.Imports"/>.</summary>
    public SandboxImport[] Imports => imports;

    public SandboxFunction Function(string export) =>
        module.Functions.GetValueOrDefault(export)
        ?? throw new ArgumentException(
            $"The engine '{name}' has no function '{export}'.",
            nameof(export)
        );

    /// <summary>Returns a function that calls the table element whose index is its first argument.</summary>
    /// <param name="signature">Signature of the element, such as <c>ii:i</c>. Up to four integers.</param>
    public SandboxFunction TableCall(string signature) =>
        Function(ModuleEditor.Reserved + EngineRewriter.TableExport(signature));

    /// <summary>Returns the warmed image from the process or the cache, or creates it.</summary>
    /// <param name="key">Identifies everything that the warm-up loads and does.</param>
    /// <param name="warmUp">Runs trusted code in a new instance, and returns the image's metadata.</param>
    /// <param name="ct">Interrupts the warm-up.</param>
    [SuppressMessage("Design", "CA1031", Justification = "The task receives the exception.")]
    public async Task<SandboxImage> GetImageAsync(
        string key,
        Func<Sandbox, byte[]> warmUp,
        CancellationToken ct
    )
    {
        var loading = new TaskCompletionSource<BaseMemory>(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        new Thread(Run, 2 * SandboxHost.StackBytes)
        {
            IsBackground = true,
            Name = "waverless script warm-up",
        }.Start();
        var basis = await loading.Task.WaitAsync(ct);
        return new(host.AddPool(this, basis), basis.State);

        void Run()
        {
            try
            {
                loading.SetResult(Load($"engine {module.Key} {key}", warmUp, ct));
            }
            catch (Exception) when (ct.IsCancellationRequested)
            {
                loading.SetCanceled(ct);
            }
            catch (Exception e)
            {
                loading.SetException(e);
            }
        }
    }

    private BaseMemory Load(string key, Func<Sandbox, byte[]> warmUp, CancellationToken ct)
    {
        var shared = Images.GetOrAdd((key, host.IsPortable), _ => new(null));
        lock (shared)
        {
            if (!shared.TryGetTarget(out var basis))
            {
                basis = host.Cache.Read(key, bytes => new BaseMemory(new(bytes), host.IsPortable));
                if (basis is null)
                {
                    var pages = Warm(warmUp, ct);
                    host.Cache.Write(key, pages.Bytes);
                    basis = new(pages, host.IsPortable);
                }

                shared.SetTarget(basis);
            }

            return basis;
        }
    }

    private ImagePages Warm(Func<Sandbox, byte[]> warmUp, CancellationToken ct)
    {
        using var zeros = new BaseMemory(
            ImagePages.Create((int)SizeLimits.PageBytes, [], [], [], []),
            host.IsPortable
        );
        using var pool = new InstancePool(this, zeros);
        using var sandbox = new Sandbox(
            new(pool, EngineRewriter.ReadData(module.Source)),
            new(name, long.MaxValue, new(long.MaxValue), ct),
            lease: null
        );
        return sandbox.Capture(warmUp(sandbox)).Pages;
    }
}

/// <summary>An exported function of an engine, valid in all its sandboxes.</summary>
internal sealed class SandboxFunction(
    EngineModule module,
    int index,
    string name,
    FunctionSignature signature
)
{
    public EngineModule Module => module;

    public int Index => index;

    public string Name { get; } = name;

    public byte[] Utf8Name { get; } = Encoding.UTF8.GetBytes(name);

    public FunctionSignature Signature { get; } = signature;

    /// <summary>Number of values that a call needs for its arguments and results.</summary>
    public int Slots { get; } = Math.Max(signature.Parameters.Length, signature.Results.Length);

    public bool HasOnlyInt32 { get; } =
        signature.Parameters.Concat(signature.Results).All(kind => kind == WasmValueKind.I32);
}
