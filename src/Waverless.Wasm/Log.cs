using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace Waverless.Wasm;

/// <summary>Log messages of this assembly. Their event ids are 5000 to 5099.</summary>
[ExcludeFromCodeCoverage]
internal static partial class Log
{
    [LoggerMessage(
        5000,
        LogLevel.Information,
        "Wasm engine ready: {Slots} instance slots with {SlotMiB} MiB of address space each."
    )]
    internal static partial void EngineReady(ILogger logger, int slots, ulong slotMiB);

    [LoggerMessage(
        5001,
        LogLevel.Warning,
        "The Wasm engine has no instance pool, because this process cannot reserve address space "
            + "for {Slots} instances. Memory is allocated on demand, so new instances start more "
            + "slowly."
    )]
    internal static partial void EngineWithoutPool(ILogger logger, int slots);

    [LoggerMessage(
        5002,
        LogLevel.Warning,
        "The entry {File} in the cache of compiled modules cannot be used ({Reason}). The module "
            + "is compiled again."
    )]
    internal static partial void CacheEntryUnusable(ILogger logger, string file, string reason);

    [LoggerMessage(
        5003,
        LogLevel.Warning,
        "The cache of compiled modules {Folder} cannot be used ({Reason}). Modules are compiled "
            + "at each start."
    )]
    internal static partial void CacheUnusable(ILogger logger, string folder, string reason);

    [LoggerMessage(
        5004,
        LogLevel.Warning,
        "'{App}/{Function}' has 'instance: reuse', but it is a WASI command, which runs once per "
            + "instance. Each call gets a new instance. Remove the setting, because new "
            + "deployments with it are rejected."
    )]
    internal static partial void CommandNotReused(ILogger logger, string app, string function);

    [LoggerMessage(5050, LogLevel.Warning, "App '{App}': {Warning}")]
    internal static partial void DeploymentWarning(ILogger logger, string app, string warning);

    [LoggerMessage(5051, LogLevel.Information, "Initialization of app '{App}': {Line}")]
    internal static partial void InitializationOutput(ILogger logger, string app, string line);
}
