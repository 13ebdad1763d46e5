using System.Collections;
using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Serialization;

namespace Waverless.Runtime.Managed;

/// <summary>
/// The JSON names of the sensitive members of a type, derived from the serializer's contract. If the
/// contract does not show where a sensitive member is written, the enclosing value is sensitive.
/// </summary>
internal sealed class SensitiveContract
{
    private static readonly ConditionalWeakTable<JsonTypeInfo, SensitiveContract> _known = [];
    private static readonly ConditionalWeakTable<Type, SensitiveContract> _opaque = [];

    private SensitiveContract(ImmutableArray<string> names, bool isWhole, bool isOpen)
    {
        AsPayload = isWhole ? names.Add(FunctionManifest.WholePayload) : names;
        AsResponse = isWhole ? names.Add(FunctionManifest.WholeResponse) : names;
        IsOpen = isOpen;
    }

    /// <summary>Sensitive fields of a function that receives the type.</summary>
    public ImmutableArray<string> AsPayload { get; }

    /// <summary>Sensitive fields of a function that returns the type.</summary>
    public ImmutableArray<string> AsResponse { get; }

    /// <summary>
    /// Whether a value can contain types that the contract does not name, as in <c>object</c>.
    /// </summary>
    public bool IsOpen { get; }

    /// <summary>Returns the sensitive members of a JSON type.</summary>
    public static SensitiveContract Of(JsonTypeInfo type) =>
        _known.GetValue(
            type,
            static declared =>
            {
                // Payloads also contain the members that the declared contract omits.
                var type = JsonCodec.Of(declared).Contract;
                var walk = new TypeWalk(type.Options);
                var isWhole = walk.Visit(type.Type, type);
                return new SensitiveContract([.. walk.Names], isWhole, walk.IsOpen);
            }
        );

    /// <summary>Returns the sensitive members of a type that is written in an unknown format.</summary>
    public static SensitiveContract OfOpaque(Type type) =>
        _opaque.GetValue(
            type,
            static type =>
            {
                var names = SensitiveMarks.Within(type);
                return new SensitiveContract([.. names], names.Count > 0, isOpen: false);
            }
        );

    /// <summary>Returns the contract of a type. Null if the options cannot serialize the type.</summary>
    public static JsonTypeInfo? Find(JsonSerializerOptions? options, Type type)
    {
        try
        {
            return options is not null && options.TryGetTypeInfo(type, out var found)
                ? found
                : null;
        }
        catch (Exception e)
            when (e is NotSupportedException or InvalidOperationException or ArgumentException)
        {
            return null;
        }
    }

    /// <summary>Returns the sensitive fields of a response, including those of its runtime types.</summary>
    /// <param name="value">The value of the response.</param>
    /// <param name="type">Contract with which the value was written. Null if it is unknown.</param>
    public static ImmutableArray<string> OfResponse(object value, JsonTypeInfo? type)
    {
        var contract = type is null ? OfOpaque(value.GetType()) : Of(type);
        if (!contract.IsOpen)
        {
            return contract.AsResponse;
        }

        type = JsonCodec.Of(type!).Contract;
        var walk = new ValueWalk(type.Options);
        try
        {
            walk.Visit(value, type);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // A getter that the serializer skips has thrown, or returns new objects without end.
            walk.Names.Add(FunctionManifest.WholeResponse);
        }

        return [.. walk.Names];
    }

    /// <summary>Returns the JSON names of the properties that belong to the marked members.</summary>
    private static IEnumerable<string> NamesIn(JsonTypeInfo type, HashSet<string> marked) =>
        type
            .Properties.Where(property => IsMarked(property, marked))
            .Select(property => property.Name)
            .Concat(marked);

    private static bool IsMarked(JsonPropertyInfo property, HashSet<string> marked) =>
        property.AttributeProvider is MemberInfo member
            ? marked.Contains(SensitiveMarks.NameOf(member))
            // The generated contracts of entities do not refer to their members.
            : marked.Count > 0
                && marked.Overlaps(SensitiveMarks.RenamedTo(property.DeclaringType, property.Name));

    /// <summary>Visits the contracts that a type refers to.</summary>
    private sealed class TypeWalk(JsonSerializerOptions options)
    {
        private readonly Dictionary<Type, bool> _seen = [];

        public SortedSet<string> Names { get; } = new(StringComparer.Ordinal);

        public bool IsOpen { get; private set; }

        /// <summary>Adds the names in a type. Returns whether its values are sensitive as a whole.</summary>
        public bool Visit(Type type, JsonTypeInfo? contract = null)
        {
            if (Nullable.GetUnderlyingType(type) is { } underlying)
            {
                return Visit(underlying);
            }

            if (type == typeof(object))
            {
                IsOpen = true;
                return false;
            }

            if (_seen.TryAdd(type, false))
            {
                contract ??= Find(options, type);
                _seen[type] = contract?.Kind switch
                {
                    JsonTypeInfoKind.Object => VisitObject(contract),
                    JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary => Visit(
                        contract.ElementType!
                    ),
                    _ => VisitOpaque(type),
                };
            }

            return _seen[type];
        }

        private bool VisitObject(JsonTypeInfo type)
        {
            var marked = SensitiveMarks.Of(type.Type);
            Names.UnionWith(NamesIn(type, marked));
            IsOpen |= type.Type.IsAbstract && type.PolymorphismOptions is null;

            // The members of extension data have arbitrary names.
            var isWhole = type.Properties.Any(one => one.IsExtensionData && IsMarked(one, marked));
            _seen[type.Type] = isWhole;
            foreach (var property in type.Properties)
            {
                var isUsed =
                    property.Get is not null
                    || property.Set is not null
                    || property.AssociatedParameter is not null;
                if (isUsed && VisitMember(property))
                {
                    Names.Add(property.Name);
                }
            }

            if (type.Properties.Count == 0)
            {
                // A contract that was generated only for writing lists no properties.
                Names.UnionWith(SensitiveMarks.Within(type.Type));
            }

            foreach (var subtype in type.PolymorphismOptions?.DerivedTypes ?? [])
            {
                isWhole |= Visit(subtype.DerivedType);
            }

            return isWhole;
        }

        private bool VisitMember(JsonPropertyInfo property) =>
            property.CustomConverter is null
                ? Visit(property.PropertyType)
                : VisitOpaque(property.PropertyType);

        private bool VisitOpaque(Type type)
        {
            var names = SensitiveMarks.Within(type);
            Names.UnionWith(names);
            return names.Count > 0;
        }
    }

    /// <summary>Visits the parts of a value whose types the contract does not name.</summary>
    private sealed class ValueWalk(JsonSerializerOptions options)
    {
        private readonly HashSet<object> _seen = new(ReferenceEqualityComparer.Instance);
        private readonly HashSet<SensitiveContract> _contracts = [];
        private readonly HashSet<(Type Actual, Type Declared)> _subtypes = [];

        public HashSet<string> Names { get; } = new(StringComparer.Ordinal);

        public void Visit(object value, JsonTypeInfo? type)
        {
            RuntimeHelpers.EnsureSufficientExecutionStack();
            var actual = value.GetType();
            if (type is null || type.Type == typeof(object) || IsWrittenAsSubtype(type, actual))
            {
                type = actual == typeof(object) ? null : Find(options, actual);
            }

            var contract = type is null ? OfOpaque(actual) : Of(type);
            if (_contracts.Add(contract))
            {
                Names.UnionWith(contract.AsResponse);
            }

            if (!contract.IsOpen || !_seen.Add(value))
            {
                return;
            }

            if (type!.Kind == JsonTypeInfoKind.Object)
            {
                VisitMembers(value, type);
            }
            else if (ItemsOf(value, type) is { } items)
            {
                foreach (var item in items)
                {
                    VisitPart(item, type.ElementType!);
                }
            }
            else
            {
                Names.Add(FunctionManifest.WholeResponse);
            }
        }

        private static bool IsWrittenAsSubtype(JsonTypeInfo type, Type actual) =>
            Nullable.GetUnderlyingType(type.Type) is not null
            || type.PolymorphismOptions?.DerivedTypes.Any(one => one.DerivedType == actual) == true;

        /// <summary>
        /// Returns the items of a collection. Null for a lazy sequence, because a second enumeration
        /// would run the function's code again.
        /// </summary>
        private static IEnumerable? ItemsOf(object value, JsonTypeInfo type) =>
            value switch
            {
                IDictionary dictionary => dictionary.Values,
                IDictionary<string, object?> dictionary => dictionary.Values,
                ICollection items when type.Kind == JsonTypeInfoKind.Enumerable => items,
                _ => null,
            };

        private void VisitMembers(object value, JsonTypeInfo type)
        {
            if (type.Type.IsAbstract && _subtypes.Add((value.GetType(), type.Type)))
            {
                Names.UnionWith(NamesIn(type, SensitiveMarks.Of(value.GetType())));
            }

            foreach (var property in type.Properties.Where(one => one.CustomConverter is null))
            {
                VisitPart(property.Get?.Invoke(value), property.PropertyType);
            }
        }

        private void VisitPart(object? part, Type declared)
        {
            if (part is not (null or string))
            {
                Visit(part, Find(options, declared));
            }
        }
    }
}
