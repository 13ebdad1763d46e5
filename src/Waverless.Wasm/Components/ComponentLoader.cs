using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Wasm.Components.Canonical;
using Waverless.Wasm.Components.Fusing;
using Waverless.Wasm.Components.Interfaces.Http;
using Waverless.Wasm.Components.Parsing;
using Waverless.Wasm.Loading;
using Waverless.Wasm.Modules;

namespace Waverless.Wasm.Components;

/// <summary>Checks a component and prepares the bytes that are compiled for it.</summary>
internal static partial class ComponentLoader
{
    internal static bool IsComponent(ReadOnlySpan<byte> bytes) =>
        bytes is [0, (byte)'a', (byte)'s', (byte)'m', _, _, 1, 0, ..]
        && bytes.Length <= WasmBinary.BytesMax;

    /// <exception cref="AppRejectedException">The component cannot run the app.</exception>
    internal static LoadedComponent Load(
        AppManifest manifest,
        ref ReadOnlyMemory<byte> bytes,
        ILogger logger
    )
    {
        try
        {
            var plan = ComponentPlan.Create(
                manifest,
                ComponentParser.Parse(bytes),
                HostWorld.Interfaces
            );
            if (plan.Unserved.Count > 0)
            {
                LogUnserved(logger, manifest.Name, ComponentPlan.Abbreviate(plan.Unserved));
            }

            var component = new PooledComponent(plan, out var module)
            {
                IsForSpin = SpinHeaders.AreExpectedBy(bytes.Span),
            };
            bytes = module;
            return component;
        }
        catch (Exception e)
            when (e is InvalidDataException or NotSupportedException or NotFusableException)
        {
            var reason =
                e is InvalidDataException
                    ? $"it is not a valid component: {e.Message}."
                    : e.Message;
            throw new AppRejectedException(
                manifest.Name,
                AppRejectionCode.ArtifactInvalid,
                [$"{WasmFunctionRuntime.Artifact}: {reason}"],
                e
            );
        }
    }

    /// <summary>Describes how the fused module of a component is called.</summary>
    internal static ModuleBinding Bind(
        AppManifest manifest,
        ModuleShape shape,
        LoadedComponent component
    ) =>
        new(
            GuestAbi.Component,
            shape.FindFunction(ModuleInspector.InitializeExport)?.Name,
            [
                .. manifest.Functions.Select(function => new FunctionBinding(
                    "",
                    false,
                    0,
                    function.Limits.Memory
                )),
            ]
        )
        {
            Component = component,
        };

    [LoggerMessage(
        5060,
        LogLevel.Warning,
        "App '{App}' imports {Imports}, which the host does not provide. An invocation that calls "
            + "one of these functions fails"
    )]
    private static partial void LogUnserved(ILogger logger, string app, string imports);
}
