using System.Reflection;
using System.Text.Json.Serialization.Metadata;
using Waverless.Runtime;

namespace Waverless.Scripts.Grants;

/// <summary>A grant whose signature has been checked. Immutable.</summary>
internal sealed class BoundGrant
{
    public required GrantRegistration Registration { get; init; }

    public string Name => Registration.Name;

    /// <summary>The parameters that the script supplies.</summary>
    public required IReadOnlyList<GrantParameter> Parameters { get; init; }

    /// <summary>The parameters that the host supplies, with their positions in the delegate.</summary>
    public required IReadOnlyList<(
        int Position,
        Func<FunctionContext, ScriptCaller, object?> Get
    )> Injected { get; init; }

    /// <summary>Whether the grant can use state of the invocation, and must therefore run alone.</summary>
    public required bool IsScoped { get; init; }

    /// <summary>Whether the grant can write in the function's transaction.</summary>
    public required bool TakesContext { get; init; }

    public required MethodInvoker Invoker { get; init; }

    /// <summary>Awaits the delegate's return value, if it is a task.</summary>
    public required Func<object?, ValueTask<object?>> Unwrap { get; init; }

    /// <summary>Null if the grant has no result.</summary>
    public required (JsonTypeInfo Contract, JsonShape Shape)? Result { get; init; }
}
