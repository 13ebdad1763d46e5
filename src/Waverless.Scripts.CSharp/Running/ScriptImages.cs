using System.Runtime.InteropServices;
using Waverless.Invocations;
using Waverless.Scripts.CSharp.Compiling;
using Waverless.Scripts.CSharp.Engine;
using Waverless.Scripts.Engine;
using Waverless.Scripts.Languages;
using Waverless.Scripts.Sandboxes;
using Waverless.Wasm.Instances;

namespace Waverless.Scripts.CSharp.Running;

/// <summary>The warmed image of Mono, and the images of scripts on top of it.</summary>
internal sealed class ScriptImages(SandboxImage engine)
{
    private const int FreeBytes = 8 << 20;

    private static readonly Dictionary<string, string> Variables = new()
    {
        // With tiering, every call would optimize the same hot methods again.
        ["MONO_INTERPRETER_OPTIONS"] = "-tiering",

        // A cleared nursery takes no room in an image.
        ["MONO_GC_DEBUG"] = "clear-at-gc",

        // Otherwise, a culture without data would format like the invariant culture.
        ["DOTNET_SYSTEM_GLOBALIZATION_PREDEFINED_CULTURES_ONLY"] = "1",
    };

    /// <summary>Mono's handle of the guest library's entry method.</summary>
    public int Entry { get; } = BitConverter.ToInt32(engine.Metadata);

    public static async Task<ScriptImages> LoadAsync(SandboxEngine engine, CancellationToken ct)
    {
        var key =
            $"scripts {MonoModule.Key} {EngineFiles.GuestHash} {FreeBytes} {string.Join(' ', Variables)}";
        return new(await engine.GetImageAsync(key, WarmUp, ct));
    }

    /// <summary>Takes the image from which the calls of a script start.</summary>
    public async Task<SandboxImage> CreateAsync(
        CompiledScript script,
        ScriptPreparation preparation,
        CancellationToken ct
    )
    {
        var settings = SandboxSettings.Of(preparation, ct);
        for (var level = Preparation.MethodsAndJson; ; level--)
        {
            using var sandbox = await engine.OpenAsync(settings);
            try
            {
                return await sandbox.RunAsync(
                    pace: null,
                    level,
                    level => Prepare(sandbox, script, level)
                );
            }
            catch (GuestFaultException fault)
                when (level > Preparation.Load && IsAvoidable(fault.Status))
            {
                // For example, the guard has stopped the constructor of the script's own JSON converter.
            }
            catch (GuestFaultException fault) when (fault.Status == InvocationStatus.Failed)
            {
                var file = script.Functions is [var first, ..]
                    ? first.File
                    : script.Assemblies[0].Name;
                throw new ScriptRejectedException(new ScriptDiagnostic(file, 0, 0, fault.Message));
            }
            finally
            {
                preparation.AddProcessorTime(sandbox.ProcessorTime);
            }
        }
    }

    private static bool IsAvoidable(InvocationStatus status) =>
        status
            is InvocationStatus.Failed
                or InvocationStatus.Trapped
                or InvocationStatus.OutOfMemory
                or InvocationStatus.StackExhausted;

    private static byte[] WarmUp(Sandbox sandbox)
    {
        var mono = new MonoRuntime(sandbox);
        mono.Receiver = (kind, _) =>
            kind == MessageKind.Ask ? new(0, Json: mono.Copy("null"u8)) : default;
        mono.Boot(
            EngineFiles
                .ReadFolder("framework")
                .Append(EngineFiles.ReadLibrary(EngineFiles.GuestName)),
            Variables,
            EngineFiles.Read("native/icudt.dat")
        );
        var entry = mono.FindMethod(
            EngineFiles.GuestName,
            typeof(Message).Namespace!,
            "Entry",
            "Run"
        );
        mono.Invoke(entry, Command.Boot, default);
        mono.Reserve(FreeBytes);
        return BitConverter.GetBytes(entry);
    }

    private SandboxImage Prepare(Sandbox sandbox, CompiledScript script, Preparation level)
    {
        var mono = new MonoRuntime(sandbox);
        mono.Receiver = (_, message) =>
            throw new GuestFaultException(
                InvocationStatus.Failed,
                $"The script cannot be loaded: {mono.ReadText(message.Text)}"
            );
        foreach (var assembly in script.Assemblies)
        {
            mono.Invoke(
                Entry,
                Command.Load,
                new(0, Json: mono.Copy(assembly.Symbols), Body: mono.Copy(assembly.Image))
            );
        }

        ReadOnlySpan<int> tokens = [.. script.Functions.Select(function => function.Token)];
        mono.Invoke(
            Entry,
            Command.Prepare,
            new((int)level, Body: mono.Copy(MemoryMarshal.AsBytes(tokens)))
        );
        return sandbox.Capture([(byte)level]);
    }
}
