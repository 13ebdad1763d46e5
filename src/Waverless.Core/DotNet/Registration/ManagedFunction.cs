using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Serialization;

namespace Waverless.Runtime.Managed;

/// <summary>A .NET function that is ready to run.</summary>
/// <param name="Address">Address of the function.</param>
/// <param name="Handler">Handler that calls the function.</param>
/// <param name="Placeholders">
/// Named placeholders in the key patterns of the function's triggers.
/// </param>
/// <param name="ReadsQuery">
/// Whether the function reads query parameters in addition to its payload.
/// </param>
/// <param name="Needs">Other parts of the HTTP request that the function reads.</param>
internal sealed record ManagedFunction(
    FunctionAddress Address,
    FunctionHandler Handler,
    KeyPlaceholders Placeholders,
    bool ReadsQuery,
    RequestNeeds Needs
)
{
    /// <summary>Whether the signature shows that the function cannot read its payload.</summary>
    public bool IgnoresPayload { get; init; }

    /// <summary>Whether a run succeeds if it returns after its timeout has cancelled its token.</summary>
    public bool AcceptsPartialWork { get; init; }

    /// <summary>Whether the handler can bind the arguments without calling the function.</summary>
    public bool CanDeferCall { get; init; }

    /// <summary>Finds the user's method. Few runs need it, so the host starts without it.</summary>
    public Func<MethodInfo?>? FindMethod { private get; init; }

    /// <summary>The filters that the function declares. Null if there are none.</summary>
    public IRunFilter? Filter { get; init; }

    public MethodInfo? Method => field ??= FindMethod?.Invoke();

    /// <summary>Description of the function's HTTP endpoints.</summary>
    public EndpointDeclaration Endpoint { get; init; } = new();

    /// <inheritdoc cref="FunctionInputs.Json"/>
    public Func<JsonSerializerOptions>? Json { get; init; }

    public FunctionInputs Inputs =>
        field ??= new(
            Endpoint.Parameters,
            Json,
            ReadsQuery,
            IgnoresPayload,
            () => PayloadMatch,
            () => Method
        );

    public PayloadMatch PayloadMatch => field ??= new(Address, Inputs, Endpoint.Input, TextNames);

    /// <summary>Whether the function reads its payload while the payload arrives.</summary>
    public bool ReadsStream => Endpoint.Parameters.Any(parameter => parameter.IsStream);

    /// <summary>Whether a parameter takes the payload or the key of an event, or a part of these.</summary>
    public bool TakesOneEvent =>
        Endpoint.Parameters is [_, ..]
        || Array.Exists(
            Parameters,
            one =>
                one.ParameterType == typeof(KvKey)
                || one.ParameterType == typeof(KvKey?)
                || (one.Name is { } name && Placeholders.Contains(name))
        );

    public bool TakesEventList =>
        Array.Exists(Parameters, one => one.ParameterType == typeof(IReadOnlyList<FunctionEvent>));

    private ParameterInfo[] Parameters => field ??= Method?.GetParameters() ?? [];

    /// <summary>Finds the places of the partition key in the input. Null if there is no key.</summary>
    public Action<PartitionKeySource, HostJson, Type?>? BindKey { get; init; }

    /// <summary>Returns the loss if a parameter would read an input as its base class, or null.</summary>
    public Loss? FindLoss(Type input) =>
        Method?.GetParameters().Select(one => one.ParameterType).LastOrDefault(input.IsSubclassOf)
            is { IsAbstract: false } declared
        && SensitiveContract.Find(Json?.Invoke(), declared)
            is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null } contract
        && !contract.Properties.Any(one => one.IsExtensionData)
        && WholeContract.LossOfSubtype(input, declared) is { } loss
            ? loss with
            {
                WasAccepted = true,
            }
            : null;

    private IEnumerable<string> TextNames() =>
        Parameters
            .Where(one => one.ParameterType == typeof(string))
            .Select(one => one.Name)
            .OfType<string>()
            .Where(name => !Placeholders.Contains(name));
}
