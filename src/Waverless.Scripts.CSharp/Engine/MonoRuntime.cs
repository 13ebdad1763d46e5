using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using Waverless.Scripts.Engine;
using Waverless.Scripts.Sandboxes;

namespace Waverless.Scripts.CSharp.Engine;

/// <summary>Mono in one sandbox. Its methods must be called in a step of the sandbox.</summary>
internal sealed class MonoRuntime
{
    /// <summary>Address of the host's message, in low memory that Mono leaves unused.</summary>
    private const int Mailbox = 576;

    private readonly Sandbox _sandbox;
    private long? _bootTimestamp;

    public MonoRuntime(Sandbox sandbox) => (_sandbox, sandbox.State) = (sandbox, this);

    public static IReadOnlyDictionary<string, string> Switches { get; } =
        new Dictionary<string, string>
        {
            ["System.Diagnostics.Tracing.EventSource.IsSupported"] = "false",
            ["System.Diagnostics.Metrics.Meter.IsSupported"] = "false",
            ["System.Net.Http.EnableActivityPropagation"] = "false",
        };

    /// <summary>Receives the guest library's messages, and returns the reply to write over them.</summary>
    public Func<MessageKind, Message, Message>? Receiver { get; set; }

    /// <summary>
    /// The monotonic clock. A warm-up uses real time, because the node's clock may be stopped.
    /// </summary>
    public TimeSpan Now =>
        _bootTimestamp is { } start ? Stopwatch.GetElapsedTime(start) : _sandbox.MonotonicTime;

    /// <summary>Starts the runtime in a sandbox of the initial module.</summary>
    /// <param name="assemblies">All assemblies that can be loaded by name.</param>
    /// <param name="environment">Environment variables.</param>
    /// <param name="icu">Data of cultures. Null for the invariant mode.</param>
    /// <returns>The location of each assembly in the memory, by file name.</returns>
    public Dictionary<string, Slice> Boot(
        IEnumerable<EngineFile> assemblies,
        IReadOnlyDictionary<string, string> environment,
        byte[]? icu = null
    )
    {
        _bootTimestamp = Stopwatch.GetTimestamp();
        Call("__wasm_call_ctors");
        var variables = new Dictionary<string, string>(environment) { ["TZ"] = "UTC" };
        if (icu is null)
        {
            variables["DOTNET_SYSTEM_GLOBALIZATION_INVARIANT"] = "1";
        }
        else
        {
            var data = Call("memalign", 16, icu.Length);
            icu.CopyTo(_sandbox.Span(data, icu.Length));
            Require(Call("mono_wasm_load_icu_data", data), "the data of cultures");
        }

        foreach (var (name, value) in variables)
        {
            Call("mono_wasm_setenv", Put(name), Put(value));
        }

        // These features generate WebAssembly, which only a browser can load.
        foreach (var feature in (string[])["traces", "interp-entry", "jit-call"])
        {
            Call("mono_jiterp_parse_option", Put($"--no-jiterpreter-{feature}-enabled"));
        }

        var files = new Dictionary<string, Slice>();
        foreach (var (name, content) in assemblies)
        {
            var file = files[name] = Copy(content);
            Call("mono_wasm_add_assembly", Put(name), file.Address, file.Length);
        }

        Call(
            "mono_wasm_load_runtime",
            0,
            Switches.Count,
            PutAll(Switches.Keys),
            PutAll(Switches.Values)
        );
        return files;
    }

    /// <summary>Grows the memory so that the heap has room, which saves each call the system calls.</summary>
    public void Reserve(int bytes) => _sandbox.TryGrowTo(Call("sbrk", 0) + bytes);

    /// <summary>
    /// Finds a static method that takes a pointer. The result is valid in all later images.
    /// </summary>
    public int FindMethod(string assembly, string space, string type, string name)
    {
        var loaded = Require(Call("mono_wasm_assembly_load", Put(assembly)), assembly);
        var owner = Require(
            Call("mono_wasm_assembly_find_class", loaded, Put(space), Put(type)),
            type
        );
        return Require(Call("mono_wasm_assembly_find_method", owner, Put(name), 1), name);
    }

    public void Invoke(int method, int argument) =>
        Call("mono_wasm_invoke_jsexport", method, argument);

    public void Invoke(int method, Command command, in Message message)
    {
        MemoryMarshal.Write(MessageAt(Mailbox), message with { Command = command });
        Invoke(method, Mailbox);
    }

    /// <summary>Copies bytes to memory from <c>malloc</c>, and returns their address.</summary>
    public int Put(ReadOnlySpan<byte> bytes)
    {
        var address = Call("malloc", bytes.Length) is not 0 and var start
            ? start
            : throw _sandbox.Settings.OutOfMemory();
        bytes.CopyTo(_sandbox.Span(address, bytes.Length));
        return address;
    }

    public Slice Copy(ReadOnlySpan<byte> bytes) =>
        bytes.IsEmpty ? default : new(Put(bytes), bytes.Length);

    public ReadOnlySpan<byte> Read(Slice slice) => _sandbox.Span(slice.Address, slice.Length);

    /// <summary>Reads a text for an error, and cuts it at 16 KiB.</summary>
    public string ReadText(Slice slice) =>
        Encoding.UTF8.GetString(Read(slice with { Length = Math.Min(slice.Length, 16 << 10) }));

    public void Receive(MessageKind kind, int address)
    {
        var receiver =
            Receiver ?? throw SandboxImports.Abort(_sandbox, "sent an unexpected message");
        MemoryMarshal.Write(
            MessageAt(address),
            receiver(kind, MemoryMarshal.Read<Message>(MessageAt(address)))
        );
    }

    private static int Require(int result, string name) =>
        result != 0 ? result : throw new InvalidOperationException($"Mono could not load {name}.");

    private Span<byte> MessageAt(int address) => _sandbox.Span(address, Unsafe.SizeOf<Message>());

    private int Put(string text) => Put(Encoding.UTF8.GetBytes(text + '\0'));

    private int PutAll(IEnumerable<string> texts) =>
        Put(MemoryMarshal.AsBytes(texts.Select(Put).ToArray().AsSpan()));

    private int Call(string export, params ReadOnlySpan<int> arguments) =>
        _sandbox.Call(_sandbox.Engine.Function(export), arguments);
}
