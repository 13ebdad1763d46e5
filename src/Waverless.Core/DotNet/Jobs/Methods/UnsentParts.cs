using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Waverless.Runtime.Managed;
using Waverless.Serialization;

namespace Waverless.Jobs.Methods;

/// <summary>
/// Finds the parts of a job's argument that JSON does not contain: comparers, callbacks, and the types of
/// values that are declared as <see cref="object"/>.
/// </summary>
/// <remarks>
/// Other payloads accept these parts, because their receiver can have another type or language. The method
/// of a job has the same type, and would behave differently than in a direct call.
/// </remarks>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Reason)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Reason)]
internal sealed class UnsentParts
{
    private const string Reason = "Members are inspected only where dynamic code is supported.";

    private static readonly ConditionalWeakTable<JsonTypeInfo, Shape> Shapes = [];

    private readonly HashSet<object> _visited = new(ReferenceEqualityComparer.Instance);
    private readonly List<(string Loss, object Identity)> _found = [];

    private UnsentParts() { }

    /// <summary>Describes why a job would not get a value as it is. Null if it would.</summary>
    /// <param name="value">The argument.</param>
    /// <param name="type">JSON metadata of the parameter.</param>
    /// <param name="json">JSON of the argument.</param>
    public static string? FindError<T>(T value, JsonTypeInfo<T> type, ReadOnlySpan<byte> json)
    {
        var contract = JsonCodec.Of(type).Contract;
        if (!ShapeOf(contract).CanHaveParts || In(value, contract) is not { Count: > 0 } parts)
        {
            return Readability.FindError(type, json);
        }

        // The constructor of a copy can create the same parts.
        return Readability.Read(type, json, out var copy)
            ?? parts.Except(In(copy, contract)).Select(one => one.Loss).FirstOrDefault();
    }

    private static List<(string Loss, object Identity)> In(object? value, JsonTypeInfo contract)
    {
        var walk = new UnsentParts();
        walk.Visit(value, contract, null);
        return walk._found;
    }

    private static Shape ShapeOf(JsonTypeInfo contract) =>
        Shapes.GetValue(contract, static one => new(one));

    private static string Describe(JsonPropertyInfo? member) =>
        member is null ? "it" : $"'{member.DeclaringType.Name}.{NameOf(member)}'";

    private static string NameOf(JsonPropertyInfo member) =>
        (member.AttributeProvider as MemberInfo)?.Name ?? member.Name;

    private static object? ComparerOf(object collection)
    {
        var type = collection.GetType();
        var property = type.GetProperty("Comparer") ?? type.GetProperty("KeyComparer");
        if (property?.GetValue(collection) is not { } comparer)
        {
            return null;
        }

        const BindingFlags Inherited =
            BindingFlags.Static | BindingFlags.Public | BindingFlags.FlattenHierarchy;
        var standard = comparer.GetType().GetProperty("Default", Inherited);
        var isDefault =
            standard?.DeclaringType?.Namespace == typeof(Comparer<>).Namespace
            && standard!.GetValue(null) == comparer;
        var isOrdinal =
            comparer == StringComparer.Ordinal
            && property.PropertyType == typeof(IEqualityComparer<string>);
        return isDefault || isOrdinal ? null : comparer;
    }

    private void Visit(object? value, JsonTypeInfo? contract, JsonPropertyInfo? member)
    {
        if (
            value is null
            || contract is null
            || !ShapeOf(contract).CanHaveParts
            || !_visited.Add(value)
        )
        {
            return;
        }

        if (contract.Type == typeof(object))
        {
            AddUntyped(value, member);
        }
        else if (Nullable.GetUnderlyingType(contract.Type) is { } underlying)
        {
            _visited.Remove(value);
            Visit(value, PolymorphicBase.ContractOf(underlying, contract.Options), member);
        }
        else if (contract.Kind == JsonTypeInfoKind.Object)
        {
            VisitMembers(value, contract);
        }
        else
        {
            VisitItems(value, contract, member);
        }
    }

    private void AddUntyped(object value, JsonPropertyInfo? member)
    {
        // A plain object is a lock.
        if (value is not JsonElement && value.GetType() != typeof(object))
        {
            var loss =
                $"{Describe(member)} has a {TypeText.Of(value.GetType())} that is declared as object, and "
                + "would arrive as a JsonElement. Declare the type of the value, or JsonElement.";
            _found.Add((loss, value.GetType()));
        }
    }

    private void VisitMembers(object value, JsonTypeInfo contract)
    {
        if (contract.PolymorphismOptions is not null)
        {
            contract = PolymorphicBase.ContractOf(value.GetType(), contract.Options) ?? contract;
        }

        var shape = ShapeOf(contract);
        foreach (var field in shape.Callbacks)
        {
            if (field.GetValue(value) is Delegate callback)
            {
                var loss =
                    $"the delegate in '{contract.Type.Name}.{PrivateFields.NameOf(field)}' would be lost. "
                    + "Remove it. To omit it, add [JsonIgnore], or [field: JsonIgnore] for an event.";
                _found.Add((loss, (callback.Method, callback.GetInvocationList().Length)));
            }
        }

        foreach (var member in contract.Properties)
        {
            if (
                member is { Get: { } get, CustomConverter: null }
                && WholeContract.IsRestored(member, contract)
                && PolymorphicBase.ContractOf(member.PropertyType, contract.Options) is { } part
                && ShapeOf(part).CanHaveParts
            )
            {
                Visit(get(value), part, member);
            }
        }
    }

    private void VisitItems(object value, JsonTypeInfo contract, JsonPropertyInfo? member)
    {
        if (ShapeOf(contract).HasComparer && ComparerOf(value) is { } comparer)
        {
            var loss =
                $"{Describe(member)} would lose its comparer. Pass a copy with the default comparer, or "
                + "create the collection in the initializer of a get-only property.";
            _found.Add((loss, comparer is StringComparer ? comparer : comparer.GetType()));
        }

        if (
            contract.ElementType is not { } type
            || PolymorphicBase.ContractOf(type, contract.Options) is not { } part
            || !ShapeOf(part).CanHaveParts
        )
        {
            return;
        }

        var items = value switch
        {
            IDictionary map => map.Values,
            IEnumerable<KeyValuePair<string, object?>> pairs => pairs.Select(pair => pair.Value),
            _ when contract.Kind == JsonTypeInfoKind.Enumerable => value as IEnumerable,
            _ => null,
        };
        foreach (var item in items ?? Array.Empty<object>())
        {
            Visit(item, part, member);
        }
    }

    /// <summary>The places in which the values of one type can have unsent parts.</summary>
    private sealed class Shape(JsonTypeInfo contract)
    {
        private bool? _canHaveParts;

        public FieldInfo[] Callbacks { get; } =
            RuntimeFeature.IsDynamicCodeSupported && contract.Kind == JsonTypeInfoKind.Object
                ? [.. HiddenState.FieldsOf(contract.Type).Where(IsCallback)]
                : [];

        public bool HasComparer { get; } =
            RuntimeFeature.IsDynamicCodeSupported
            && (
                contract.Kind == JsonTypeInfoKind.Dictionary
                || contract
                    .Type.GetInterfaces()
                    .Append(contract.Type)
                    .Any(one => one.Name is "ISet`1" or "IReadOnlySet`1" or "IImmutableSet`1")
            );

        public bool CanHaveParts => _canHaveParts ??= FindParts();

        // The observers of an object's changes belong to the process of that object.
        private static bool IsCallback(FieldInfo field) =>
            field.FieldType.IsAssignableTo(typeof(Delegate))
            && field.FieldType.Namespace
                is not ("System.ComponentModel" or "System.Collections.Specialized")
            && PrivateFields.IsOwnedByUser(field)
            && !PrivateFields.IsOmitted(field);

        private bool FindParts()
        {
            try
            {
                return WholeContract
                    .PartsOf(contract)
                    .Prepend(contract)
                    .Any(part =>
                        part.Type == typeof(object)
                        || ShapeOf(part) is { HasComparer: true } or { Callbacks.Length: > 0 }
                    );
            }
            catch (Exception failure) when (JsonCodec.IsUnsupported(failure))
            {
                // The walk skips the part without a valid contract.
                return true;
            }
        }
    }
}
