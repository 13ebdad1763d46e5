using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Entities.Storing;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Runtime.Managed;

/// <summary>The parameter that receives the entity whose key started the invocation.</summary>
/// <param name="Name">Name of the entity type.</param>
/// <param name="Pattern">Pattern of the entities' keys.</param>
/// <param name="IsOptional">Whether the parameter accepts null.</param>
/// <param name="Decode">Reads an entity. Returns null for a value of another type.</param>
internal sealed record TriggerEntity(
    string Name,
    KeyPattern Pattern,
    bool IsOptional,
    Func<KvEntry, Predicate<string>?, object?> Decode
)
{
    public const string Several = "Several parameters are entities; expected at most one.";

    /// <summary>Partition rule of the entity type. Null if the type is not partitioned.</summary>
    public PartitionRule? Rule { get; init; }

    /// <summary>Name of the property that is the partition key. Null if there is none.</summary>
    public string? KeyName { get; init; }

    /// <summary>Type of the partition key's value. Null if there is none.</summary>
    public Type? KeyType { get; init; }

    /// <summary>Contract of the entity type.</summary>
    public required Func<JsonTypeInfo> Contract { get; init; }

    /// <summary>Compares the type with its record, and returns the rule for leftover members.</summary>
    private Func<IEntitySource, KvKey, ValueTask<Predicate<string>?>> Check { get; init; } = null!;

    public static TriggerEntity Of<T>(bool isOptional)
        where T : class, IEntity<T> =>
        new(
            typeof(T).Name,
            T.Entity.Pattern,
            isOptional,
            static (entry, isLeftover) =>
                T.Entity.IsEntity(entry) ? T.Entity.Read(entry, isLeftover) : null
        )
        {
            Check = static (source, key) => source.CheckAsync<T>(isWrite: false, key),
            Contract = static () => T.Entity.Contract,
            Rule = T.Entity.Partition?.Rule,
            KeyName = T.Entity.Partition?.Property,
            KeyType = T.Entity.Partition?.ValueType,
        };

    /// <summary>Describes a parameter whose type is an entity.</summary>
    [RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
    [RequiresDynamicCode(DelegateBinding.ReflectionWarning)]
    public static TriggerEntity Describe(FunctionParameter parameter) =>
        (TriggerEntity)
            typeof(TriggerEntity)
                .GetMethod(nameof(Of), BindingFlags.Static | BindingFlags.Public)!
                .MakeGenericMethod(parameter.Type)
                .Invoke(null, [parameter.IsOptional])!;

    /// <summary>Returns the reason why a function cannot take the entity. Null if it can.</summary>
    public string? Validate(FunctionManifest manifest)
    {
        var other = manifest
            .Triggers.Select(trigger => trigger.Pattern)
            .FirstOrDefault(pattern => !WithoutApp(pattern).Intersects(Pattern));
        var hasDelete = manifest.Triggers.Any(trigger => trigger.Kind == KeyTriggerKind.Delete);
        var reason =
            !manifest.IsStartedByKeysOnly || manifest.Timer is not null
                ? "the function must have key triggers only"
            : manifest.Batch is not null
                ? "a batch has several keys; read the entities with FunctionContext.GetAsync"
            : other is not null ? $"the trigger '{other}' matches none of its keys '{Pattern}'"
            : hasDelete && !IsOptional && !manifest.ValueAtEvent
                ? "a deleted entity cannot be read; make the parameter nullable, or set ValueAtEvent"
            : null;
        return reason is null ? null : $"It takes the entity {Name}, but {reason}.";
    }

    /// <summary>
    /// Returns a handler that reads the entity first. If the event has no value and a required entity no
    /// longer exists, the event completes without a call.
    /// </summary>
    public FunctionHandler Wrap(FunctionHandler handler) =>
        async context =>
        {
            context.TriggerValue = await ReadAsync(context) is { } read
                ? ValueOf(context, read)
                : null;
            if (context.TriggerEntity is { } entity)
            {
                context.ProtectInput(entity, Contract());
            }

            return context.TriggerEntity is null && !IsOptional
                ? InvocationResult.Completed()
                : await handler(context);
        };

    private static TriggerValue ValueOf(FunctionContext context, object entity)
    {
        var captured = context.Events is [var only] ? only.Captured : null;
        return new(
            entity,
            context.GetKey(),
            context.Trigger == TriggerKind.KeySet ? captured : null
        )
        {
            IsCaptured = captured is not null,
            Function = context.Trigger == TriggerKind.KeySet ? context.Call.Function : null,
        };
    }

    private async ValueTask<object?> ReadAsync(FunctionContext context)
    {
        var key = context.GetKey();
        var own = QualifiedKey.TrySplit(key.Span, out _, out var rest)
            ? new KvKey(rest.ToArray())
            : key;
        var isLeftover = await Check(new FunctionEntityStore(context), key);
        if (context.Events is [{ Captured: { } carried }])
        {
            return Decode(new KvEntry(own, carried, 0), isLeftover);
        }

        if (context.Trigger is TriggerKind.KeyDelete or TriggerKind.KeyExpired && !IsOptional)
        {
            throw new InvocationRefusedException(
                InvocationStatus.BadPayload,
                $"'{context.Address}' requires the deleted {Name} '{key}', but the event has no value, "
                    + "for example because the value exceeds 16 KiB. Make the parameter nullable."
            );
        }

        // The current entity would be a new one with the key of the deleted one.
        var isDeletion = context.Trigger is TriggerKind.KeyDelete or TriggerKind.KeyExpired;

        // The event of a write lacks its value after an erasure, or if an earlier release has stored it.
        return !isDeletion && await context.GetAsync(key) is { } entry
            ? Decode(entry with { Key = own }, isLeftover)
            : null;
    }

    private static KeyPattern WithoutApp(KeyPattern pattern) =>
        pattern.App is null
            ? pattern
            : KeyPattern.Parse(
                pattern.Text[(pattern.Text.IndexOf('/', StringComparison.Ordinal) + 1)..]
            );
}
