using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Binary;

/// <summary>
/// Writes and reads the JSON of one type, for payloads, values of keys and entities. Keeps members that
/// System.Text.Json skips, and rejects values that would be read differently. Thread-safe.
/// </summary>
internal sealed class JsonCodec
{
    private static readonly ConditionalWeakTable<JsonTypeInfo, JsonCodec> _codecs = [];
    private static readonly ConditionalWeakTable<JsonSerializerOptions, WholeContract> _whole = [];

    private readonly JsonTypeInfo _declared;
    private readonly bool _isStored;
    private readonly bool _rejectsSubtypes;
    private readonly bool _canLoseState;
    private readonly string? _refusal;
    private readonly InitDefaults? _defaults;
    private readonly JsonDialect[] _dialects = [];
    private readonly Lazy<JsonTypeInfo?> _base;

    private JsonCodec(JsonTypeInfo declared, bool isStored, bool isWhole = false)
    {
        (_declared, Contract, _isStored) = (declared, declared, isStored);
        _base = new(FindPolymorphicBase, LazyThreadSafetyMode.PublicationOnly);
        if (isWhole || declared.Options.TypeInfoResolver is null)
        {
            _canLoseState = isWhole && ReadLogic.Exists(declared.Type);
            return;
        }

        var isWriteOnly = IsWriteOnly(declared);
        var cause = isWriteOnly
            ? "its JSON context was generated only for serialization"
            : "its JSON metadata was created by hand";
        try
        {
            if (!isWriteOnly && IsFromResolver(declared))
            {
                var whole = isStored
                    ? new WholeContract(declared.Options, isStored)
                    : _whole.GetValue(declared.Options, static one => new(one, isStored: false));
                var extended = whole.Options.GetTypeInfo(declared.Type);
                var own = whole.TraitsOf(extended);

                // Write checks the type of the outermost value. The declared contract, which serializes
                // faster, is sufficient if nothing else has changed.
                var all = WholeContract
                    .PartsOf(extended)
                    .Aggregate(
                        own & ~ContractTraits.RejectsSubtypes,
                        (traits, part) => traits | whole.TraitsOf(part)
                    );
                HasAddedMembers = all.HasFlag(ContractTraits.HasAddedMembers);
                var isChanged =
                    HasAddedMembers
                    || (all & (ContractTraits.IsChanged | ContractTraits.RejectsSubtypes)) != 0;
                Contract = isChanged ? extended : declared;
                _rejectsSubtypes = own.HasFlag(ContractTraits.RejectsSubtypes);
                _canLoseState =
                    all.HasFlag(ContractTraits.CanLoseState)
                    || (
                        (HasAddedMembers || isStored) && all.HasFlag(ContractTraits.MayBeUnreadable)
                    );
                _defaults = InitDefaults.Of(Contract);
                _dialects = JsonDialect.Of(Contract);
                return;
            }
        }
        catch (Exception failure) when (IsUnsupported(failure))
        {
            cause = failure.Message.TrimEnd('.');
        }

        (Contract, _canLoseState) = (declared, !isWriteOnly);
        _refusal = FindOmittedField(declared) is { } field
            ? $"A {declared.Type.Name} cannot be written as JSON, because '{field}' would be lost: "
                + $"{cause}. Make the field a property. To omit it, add [JsonIgnore]."
            : null;
    }

    /// <summary>The contract with which values are written.</summary>
    public JsonTypeInfo Contract { get; }

    /// <summary>Whether the codec reads members that the declared contract skips.</summary>
    public bool HasAddedMembers { get; }

    /// <summary>Returns the codec for payloads and values of keys.</summary>
    public static JsonCodec Of(JsonTypeInfo type) =>
        _codecs.GetValue(type, static type => new JsonCodec(type, isStored: false));

    /// <summary>Creates a codec for values that are always read as the same type.</summary>
    /// <param name="type">Contract of the values.</param>
    /// <param name="isWhole">Whether the contract already has all members that it can store.</param>
    public static JsonCodec ForStored(JsonTypeInfo type, bool isWhole) =>
        new(type, isStored: true, isWhole);

    /// <summary>Serializes a value.</summary>
    /// <exception cref="NotSupportedException">The JSON would be read as another value.</exception>
    public static byte[] Write<T>(T value, JsonTypeInfo<T> type) => Cached(type).Write(value);

    /// <summary>
    /// Serializes a value for a receiver that may expect a base type. A subtype that a base type declares
    /// with <see cref="JsonDerivedTypeAttribute"/> gets its discriminator.
    /// </summary>
    /// <exception cref="NotSupportedException">The JSON would be read as another value.</exception>
    public static byte[] WritePayload<T>(T value, JsonTypeInfo<T> type) =>
        Cached(type).WritePayload(value, isDeclared: true);

    /// <summary>Deserializes a value.</summary>
    public static T? Read<T>(ReadOnlySpan<byte> json, JsonTypeInfo<T> type) =>
        Cached(type).Read<T>(json);

    /// <inheritdoc cref="WritePayload{T}(T, JsonTypeInfo{T})"/>
    /// <param name="value">The value.</param>
    /// <param name="isDeclared">False if the codec was chosen by the value's run-time type.</param>
    public byte[] WritePayload<T>(T value, bool isDeclared) =>
        _base.Value is { } owner && (!isDeclared || Declares(owner, _declared.Type))
            ? Of(owner).Write(value)
            : Write(value);

    /// <inheritdoc cref="Write{T}(T, JsonTypeInfo{T})"/>
    public byte[] Write<T>(T value)
    {
        if (_refusal is not null)
        {
            throw new NotSupportedException(_refusal);
        }

        if (_rejectsSubtypes && value is not null && value.GetType() != _declared.Type)
        {
            throw WholeContract.UndeclaredSubtype(value.GetType(), _declared.Type);
        }

        var json = Serialize(value);
        return _canLoseState && FindLostMember(value, json) is { } member
            ? throw LostMember(_declared.Type, member, "")
            : json;
    }

    /// <summary>Returns the error for a value with a member that JSON does not restore.</summary>
    /// <param name="type">Type of the value.</param>
    /// <param name="member">Path of the member.</param>
    /// <param name="fix">Start of a list of further suggestions. Empty if there are none.</param>
    public static NotSupportedException LostMember(Type type, string member, string fix) =>
        new(
            $"This {type.Name} cannot be written as JSON, because '{member}' would have another value "
                + $"when it is read. To keep the value, {fix}use a type that JSON restores, and give "
                + "the member a setter or a constructor parameter. Setters and constructors must not "
                + "change a value that is read. To omit the member, add [JsonIgnore]."
        );

    /// <inheritdoc cref="Read{T}(ReadOnlySpan{byte}, JsonTypeInfo{T})"/>
    public T? Read<T>(ReadOnlySpan<byte> json)
    {
        var contract = JsonDialect.Choose(_dialects, json) ?? Contract;
        T? value;
        try
        {
            value = Deserialize<T>(json, contract);
        }
        catch (Exception failure) when (Contract != _declared && IsUnsupported(failure))
        {
            // The declared contract skips get-only members, whose types need not be readable.
            value = Deserialize<T>(json, _declared);
        }

        if (_defaults is not null && contract == Contract && value?.GetType() == _declared.Type)
        {
            _defaults.Apply(value, json);
        }

        return value;
    }

    private static JsonCodec Cached<T>(JsonTypeInfo<T> type)
    {
        ArgumentNullException.ThrowIfNull(type);
        return Last<T>.Codec is { } last && last._declared == type
            ? last
            : Last<T>.Codec = Of(type);
    }

    private static bool IsUnsupported(Exception failure) =>
        failure is NotSupportedException or InvalidOperationException or ArgumentException;

    /// <summary>Returns whether a context was generated only for writing, and lists no members.</summary>
    /// <remarks>Does not create the attribute, whose constructor throws for the strict defaults.</remarks>
    private static bool IsWriteOnly(JsonTypeInfo type) =>
        (type.OriginatingResolver as JsonSerializerContext)
            ?.GetType()
            .CustomAttributes.Where(one =>
                one.AttributeType == typeof(JsonSourceGenerationOptionsAttribute)
            )
            .SelectMany(one => one.NamedArguments)
            .Any(one =>
                one
                    is {
                        MemberName: nameof(JsonSourceGenerationOptionsAttribute.GenerationMode),
                        TypedValue.Value: (int)JsonSourceGenerationMode.Serialization
                    }
            ) == true;

    /// <summary>Returns whether the options of a contract would create the same contract.</summary>
    private static bool IsFromResolver(JsonTypeInfo type) =>
        type.OriginatingResolver is not null
        && type.Options.TryGetTypeInfo(type.Type, out var own)
        && own.Properties.Select(one => one.Name)
            .Order(StringComparer.Ordinal)
            .SequenceEqual(type.Properties.Select(one => one.Name).Order(StringComparer.Ordinal));

    private static string? FindOmittedField(JsonTypeInfo type)
    {
        try
        {
            return WholeContract
                .PartsOf(type)
                .Prepend(type)
                .Select(WholeContract.FindOmittedField)
                .FirstOrDefault(field => field is not null);
        }
        catch (Exception failure) when (IsUnsupported(failure))
        {
            // Serializing the value reports this error.
            return null;
        }
    }

    private static bool Declares(JsonTypeInfo owner, Type subtype) =>
        owner.PolymorphismOptions!.DerivedTypes.Any(one =>
            one.DerivedType == subtype && one.TypeDiscriminator is not null
        );

    private static T? Deserialize<T>(ReadOnlySpan<byte> json, JsonTypeInfo type) =>
        type is JsonTypeInfo<T> exact
            ? JsonSerializer.Deserialize(json, exact)
            : (T?)JsonSerializer.Deserialize(json, type);

    private byte[] Serialize<T>(T value) =>
        Contract is JsonTypeInfo<T> exact
            ? JsonSerializer.SerializeToUtf8Bytes(value, exact)
            : JsonSerializer.SerializeToUtf8Bytes(value, Contract);

    /// <summary>Returns the base type that writes a discriminator. Null if there is none.</summary>
    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2075",
        Justification = "An interface that has JSON metadata is not trimmed."
    )]
    private JsonTypeInfo? FindPolymorphicBase()
    {
        // A receiver of the subtype itself would reject the discriminator, or keep it as extension data.
        var unmapped = _declared.UnmappedMemberHandling ?? _declared.Options.UnmappedMemberHandling;
        if (
            _declared is not { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null }
            || unmapped == JsonUnmappedMemberHandling.Disallow
            || _declared.Properties.Any(one => one.IsExtensionData)
        )
        {
            return null;
        }

        var bases = new List<Type>();
        for (var type = _declared.Type.BaseType; type is not null; type = type.BaseType)
        {
            bases.Add(type);
        }

        var owners = bases
            .Concat(_declared.Type.GetInterfaces())
            .Where(type => type.IsDefined(typeof(JsonDerivedTypeAttribute), inherit: false))
            .Select(type => _declared.Options.TryGetTypeInfo(type, out var owner) ? owner : null)
            .Where(owner => owner?.PolymorphismOptions is not null)
            .ToList();
        return owners.Find(owner => Declares(owner!, _declared.Type))
            ?? owners.Find(owner => !owner!.Type.IsAbstract);
    }

    private string? FindLostMember<T>(T value, byte[] json)
    {
        byte[] restored;
        var isRead = false;
        try
        {
            var copy = Read<T>(json);
            isRead = true;
            restored = Serialize(copy);
        }
        catch (Exception failure)
            when ((isRead || !_isStored) && failure is not OutOfMemoryException)
        {
            // A receiver of the same type gets this error. Other receivers can read the JSON.
            // Writing the copy fails if a context lacks JsonElement for its members of type object.
            return null;
        }

        return restored.AsSpan().SequenceEqual(json)
            ? null
            : FindDifference(
                JsonNode.Parse(json),
                JsonNode.Parse(restored),
                JsonNode.Parse(Serialize(value)),
                ""
            )
                ?.TrimStart('.');
    }

    /// <summary>
    /// Returns the path of a value that the copy has lost. Ignores values that also differ between
    /// two serializations of the original, such as those that are computed from the clock.
    /// </summary>
    private static string? FindDifference(
        JsonNode? original,
        JsonNode? copy,
        JsonNode? repeated,
        string path
    ) =>
        (original, copy, repeated) switch
        {
            (JsonObject first, JsonObject second, JsonObject third) => first
                .Select(one =>
                    FindDifference(one.Value, second[one.Key], third[one.Key], $"{path}.{one.Key}")
                )
                .FirstOrDefault(found => found is not null),
            (JsonArray first, JsonArray second, JsonArray third)
                when first.Count == second.Count && first.Count == third.Count => first
                .Select((one, at) => FindDifference(one, second[at], third[at], $"{path}[{at}]"))
                .FirstOrDefault(found => found is not null),
            _ => !JsonNode.DeepEquals(original, copy) && JsonNode.DeepEquals(original, repeated)
                ? path
                : null,
        };

    /// <summary>Avoids the table lookup. Most types have only one contract.</summary>
    private static class Last<T>
    {
        public static JsonCodec? Codec { get; set; }
    }
}
