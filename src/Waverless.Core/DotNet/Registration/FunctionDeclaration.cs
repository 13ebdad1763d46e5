using System.Collections.Immutable;
using System.Reflection;
using System.Text.Json;
using Waverless.Apps;
using Waverless.Entities.Maintenance;
using Waverless.Workflows;

namespace Waverless.Runtime.Managed;

/// <summary>The configuration of a .NET function.</summary>
/// <param name="Address">Address of the function.</param>
/// <param name="Manifest">Manifest of the function.</param>
/// <param name="Placeholders">Named placeholders in the key patterns of its triggers.</param>
/// <param name="Needs">Services that must be registered.</param>
internal sealed record FunctionDeclaration(
    FunctionAddress Address,
    FunctionManifest Manifest,
    KeyPlaceholders Placeholders,
    ImmutableArray<NeededService> Needs
)
{
    /// <summary>Whether the function reads parameters from the query string of requests.</summary>
    public bool ReadsQuery { get; init; }

    /// <summary>
    /// The request headers that the function reads, and whether the function needs the authenticated user.
    /// </summary>
    public RequestNeeds Reads { get; init; } = RequestNeeds.None;

    /// <inheritdoc cref="ManagedFunction.IgnoresPayload"/>
    public bool IgnoresPayload { get; init; }

    /// <inheritdoc cref="ManagedFunction.AcceptsPartialWork"/>
    public bool AcceptsPartialWork { get; init; }

    /// <inheritdoc cref="ManagedFunction.CanDeferCall"/>
    public bool CanDeferCall { get; init; }

    /// <summary>Null if the function declares none of these settings.</summary>
    public WorkflowSettings? WorkflowSettings { get; init; }

    /// <summary>Further rules for the parameters and the return value. Null if there are none.</summary>
    public ISignatureRules? Signature { get; init; }

    /// <summary>Whether <see cref="Signature"/> writes the return value.</summary>
    public bool HasOwnWriter { get; init; }

    /// <summary>Type of a result that is JSON. Known only with a <see cref="Signature"/>.</summary>
    public Type? JsonResult { get; init; }

    /// <inheritdoc cref="ManagedFunction.FindMethod"/>
    public Func<MethodInfo?>? FindMethod { get; init; }

    /// <summary>Description of the function's HTTP endpoints.</summary>
    public EndpointDeclaration Endpoint { get; init; } = new();

    /// <summary>The entity types that the function reads or writes.</summary>
    public ImmutableArray<EntityKind> Entities { get; init; } = [];

    /// <summary>The parameter that takes the entity of a key event. Null if there is none.</summary>
    public TriggerEntity? TriggerEntity { get; init; }

    /// <summary>Returns the options of the function's JSON context. Null if it has none.</summary>
    public Func<JsonSerializerOptions>? Json { get; init; }

    /// <summary>Whether all HTTP triggers ignore <c>Prefer: respond-async</c>.</summary>
    public bool IgnoresRespondAsync { get; init; }

    /// <summary>Whether the function declares no trigger, so that only code can call it.</summary>
    public bool HasNoTrigger { get; private init; }

    /// <summary>The declared partition key. Null if there is none.</summary>
    public PartitionDeclaration? Partition { get; init; }

    /// <summary>Name of the payload's parameter, which a partition key can name. Null if unknown.</summary>
    public string? PayloadName { get; init; }

    /// <summary>Patterns of the keys that the function may use, with their placeholder names.</summary>
    public ImmutableArray<KeyTemplate> Grants { get; init; } = [];

    /// <inheritdoc cref="FunctionBuilder.Settings"/>
    public IReadOnlyList<string> Settings { get; init; } = [];

    /// <summary>Names of the partition keys that the function declares.</summary>
    public IEnumerable<string> KeyNames => Manifest.PartitionBy is { } key ? [key.Placeholder] : [];

    /// <summary>The partitioned entity types that the function uses, with the names of their keys.</summary>
    public IEnumerable<(KeyPattern Pattern, string Name, Type Type)> EntityKeys =>
        Entities
            .Where(kind => kind.KeyName is not null)
            .Select(kind => (kind.Pattern, kind.KeyName!, kind.KeyType!))
            .Concat(
                TriggerEntity is { Rule: { } rule, KeyName: { } name }
                    ? [(rule.Pattern, name, TriggerEntity.KeyType!)]
                    : []
            );

    /// <summary>Key patterns of the entities that the function uses.</summary>
    public IEnumerable<KeyPattern> EntityPatterns => Entities.Select(kind => kind.Pattern);

    /// <summary>The attributes that generated code has declared. Null for a delegate.</summary>
    public List<AttributeSource>? GeneratedSources { get; private init; }

    public FunctionDeclaration Add(AttributeSource source) =>
        this with
        {
            GeneratedSources = [.. GeneratedSources ?? [], source],
        };

    /// <summary>Allows an operation on the keys of a pattern.</summary>
    public FunctionDeclaration Grant(KeyTemplate keys, KeyOperations operation) =>
        this with
        {
            Manifest = new ManifestEditor(Address, Manifest).Grant(keys.Pattern, operation),
            Grants = Grants.Add(keys),
        };

    /// <summary>Adds a trigger for changes to the keys of a pattern.</summary>
    public FunctionDeclaration On(KeyTriggerKind kind, KeyTemplate keys) =>
        this with
        {
            Manifest = new ManifestEditor(Address, Manifest).AddTrigger(new(kind, keys.Pattern)),
            Placeholders = Placeholders.Add(kind, keys),
        };

    /// <summary>Adds the default trigger, and the values that depend on several settings.</summary>
    /// <param name="code">The user's delegate, whose attributes apply to HTTP requests.</param>
    public FunctionDeclaration Complete(Delegate? code)
    {
        if (Manifest.Debounce?.FindError(Manifest) is var (error, expected))
        {
            throw new ManifestEditor(Address, Manifest).Invalid($"{error}; expected {expected}.");
        }

        if (AcceptsPartialWork && Manifest.IsWorkflow)
        {
            throw new ManifestEditor(Address, Manifest).Invalid(
                "It is a workflow with AcceptPartialWork; expected that setting in the StepOptions of a step."
            );
        }

        if (IgnoresRespondAsync && Manifest.Http.IsEmpty)
        {
            throw new ManifestEditor(Address, Manifest).Invalid(
                "It has DisableRespondAsync, but no HTTP trigger and therefore no route; expected Get(), "
                    + "Post() or [HttpTrigger]."
            );
        }

        var hasNoTrigger =
            Manifest
            is { Http: [], Triggers: [], Timer: null, DeadLettersOf: null }
                and { Rpc: false, Messages: false, Tool: null };
        var http = Manifest.Http;
        var manifest = Manifest with
        {
            Http = [.. http.Select(one => one with { IgnoresAsync = IgnoresRespondAsync })],
            Rpc = Manifest.Rpc || hasNoTrigger,
            TakesEntity = TriggerEntity is not null,
        };
        var endpoint = (
            code is not null && (manifest.TakesRequests || hasNoTrigger)
                ? Endpoint.For(code)
                : Endpoint
        ) with
        {
            Code = code,
            IsWorkflow = manifest.IsWorkflow,
            HasOnlyGet = !http.IsEmpty && http.All(one => one.Verb == HttpVerb.Get),
        };
        return TriggerEntity?.Validate(manifest) is { } reason
            ? throw new ManifestEditor(Address, manifest).Invalid(reason)
            : this with
            {
                Manifest = manifest,
                HasNoTrigger = hasNoTrigger,
                Endpoint = endpoint,
                FindMethod = FindMethod ?? (() => endpoint.Method ?? code?.Method),
            };
    }

    /// <summary>Combines the configuration with the handler that calls the function.</summary>
    /// <param name="handler">Handler that calls the function.</param>
    /// <param name="readsQuery">
    /// Whether parameters of the handler are bound to the query string.
    /// </param>
    /// <param name="needs">
    /// Other parts of HTTP requests that are bound to parameters. Null if there are none.
    /// </param>
    public ManagedFunction Bind(
        FunctionHandler handler,
        bool readsQuery = false,
        RequestNeeds? needs = null
    ) =>
        new(
            Address,
            LongKeyParts.Wrap(Manifest, TriggerEntity?.Wrap(handler) ?? handler),
            Placeholders,
            ReadsQuery || readsQuery,
            Reads.With(needs ?? RequestNeeds.None)
        )
        {
            Endpoint = Partition?.MarkCopies(Endpoint) ?? Endpoint,
            Json = Json,
            CanDeferCall = CanDeferCall,
            AcceptsPartialWork = AcceptsPartialWork,
            FindMethod = FindMethod,
            IgnoresPayload = IgnoresPayload,
            BindKey = Partition is null
                ? null
                : (key, json, type) => new PartitionKeyBinding(this, json).Bind(key, type),
        };

    /// <summary>Returns the builder of a function, before any attribute applies.</summary>
    /// <param name="address">Address of the function.</param>
    /// <param name="configure">Sets triggers, keys and limits.</param>
    /// <param name="code">The user's delegate, whose attributes apply to HTTP requests.</param>
    /// <exception cref="ArgumentException">
    /// The address or the configuration is not valid.
    /// </exception>
    public static FunctionBuilder Begin(
        string address,
        Action<FunctionBuilder>? configure,
        Delegate? code = null
    )
    {
        if (!FunctionAddress.TryParse(address, out var parsed))
        {
            throw new ArgumentException(
                $"'{address}' is not a function address; expected 'app/function', where each name has "
                    + $"{NameRules.Expected}. The app name must not be one of the reserved names "
                    + $"{string.Join(", ", NameRules.ReservedApps)}.",
                nameof(address)
            );
        }

        var builder = new FunctionBuilder(parsed) { Code = code };
        configure?.Invoke(builder);
        return builder;
    }
}
