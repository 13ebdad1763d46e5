using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Serialization;

/// <summary>
/// Slower contracts for the values on which a <see cref="WholeContract"/> fails. They skip only the added
/// members that fail, such as a field that points to a parent, or a get-only list of an abstract type.
/// </summary>
internal sealed class PartialContracts(WholeContract whole) : IJsonTypeInfoResolver
{
    private const int DepthMax = 64;

    private static readonly ConditionalWeakTable<WholeContract, PartialContracts> Known = [];

    /// <summary>Options for writing inside a <see cref="WriteScope"/>.</summary>
    public JsonSerializerOptions Writing => field ??= With(SkipUnwritable);

    public JsonSerializerOptions Reading => field ??= With(SkipUnreadable);

    public static PartialContracts Of(WholeContract whole) =>
        Known.GetValue(whole, static one => new(one));

    public JsonTypeInfo? GetTypeInfo(Type type, JsonSerializerOptions options) =>
        type == typeof(JsonElement)
            ? JsonMetadataServices.CreateValueInfo<JsonElement>(
                options,
                JsonMetadataServices.JsonElementConverter
            )
            : whole.Options.TypeInfoResolver!.GetTypeInfo(type, options);

    private JsonSerializerOptions With(Action<JsonTypeInfo> modifier)
    {
        var options = new JsonSerializerOptions(whole.Options)
        {
            TypeInfoResolver = this.WithAddedModifier(modifier),
        };
        options.MakeReadOnly();
        return options;
    }

    private void SkipUnwritable(JsonTypeInfo info)
    {
        if (info.Kind != JsonTypeInfoKind.Object)
        {
            return;
        }

        var (before, after) = (info.OnSerializing, info.OnSerialized);
        info.OnSerializing = value =>
        {
            var owners = WriteScope.Current!.Owners;
            if (
                owners.Count >= DepthMax
                || owners.Contains(value, ReferenceEqualityComparer.Instance)
            )
            {
                throw new JsonException("The value contains a cycle, or is nested too deeply.");
            }

            owners.Add(value);
            before?.Invoke(value);
        };
        info.OnSerialized = value =>
        {
            after?.Invoke(value);
            var owners = WriteScope.Current!.Owners;
            owners.RemoveAt(owners.Count - 1);
        };
        foreach (
            var member in info.Properties.Where(one =>
                one.Get is not null && whole.IsAddedField(one)
            )
        )
        {
            var isWritten = member.ShouldSerialize;
            member.ShouldSerialize = (owner, value) =>
                isWritten?.Invoke(owner, value) != false
                && (value is null || CanWrite(member, value));
        }
    }

    private static bool CanWrite(JsonPropertyInfo member, object value)
    {
        var scope = WriteScope.Current!;
        var isOwner = scope.Owners.Contains(value, ReferenceEqualityComparer.Instance);
        if (HasOwnFormat(member) || (!isOwner && Probe(scope, member, value)))
        {
            return true;
        }

        scope.Omit(
            $"The JSON of this {member.DeclaringType.Name} omits the field '{member.Name}', whose value "
                + "contains a cycle or is not supported. If the field is not needed, add [JsonIgnore].",
            canBeRebuilt: isOwner
        );
        return false;
    }

    private static bool Probe(WriteScope scope, JsonPropertyInfo member, object value)
    {
        if (scope.Probed.TryGetValue(value, out var known))
        {
            return known;
        }

        var depth = scope.Owners.Count;
        try
        {
            JsonSerializer.SerializeToUtf8Bytes(
                value,
                member.Options.GetTypeInfo(member.PropertyType)
            );
            return scope.Probed[value] = true;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            scope.Owners.RemoveRange(depth, scope.Owners.Count - depth);
            return scope.Probed[value] = false;
        }
    }

    private static bool HasOwnFormat(JsonPropertyInfo member) =>
        member is not { CustomConverter: null, NumberHandling: null, IsExtensionData: false };

    private void SkipUnreadable(JsonTypeInfo info)
    {
        for (var at = 0; at < info.Properties.Count; at++)
        {
            if (
                info.Properties[at] is { Set: { } set, AssociatedParameter: null } member
                && (set.Target is RestoredMember || whole.IsAddedField(member))
                && member is { NumberHandling: null, IsExtensionData: false }
            )
            {
                var options = info.Options;
                if (member.CustomConverter is { } converter)
                {
                    options = new(whole.Options);
                    options.Converters.Insert(0, converter);
                    options.MakeReadOnly();
                }

                info.Properties[at] = JsonMetadataServices.CreatePropertyInfo(
                    info.Options,
                    new JsonPropertyInfoValues<JsonElement>
                    {
                        IsProperty = true,
                        IsPublic = true,
                        DeclaringType = info.Type,
                        PropertyName = member.Name,
                        JsonPropertyName = member.Name,
                        Setter = (owner, json) => Read(member, owner, json, options),
                    }
                );
            }
        }
    }

    private static void Read(
        JsonPropertyInfo member,
        object owner,
        JsonElement json,
        JsonSerializerOptions options
    )
    {
        try
        {
            member.Set!(owner, json.Deserialize(options.GetTypeInfo(member.PropertyType)));
        }
        catch (Exception failure)
            when (JsonCodec.IsUnsupported(failure)
                || (member.Set!.Target as RestoredMember)?.IsBuilt(owner) == true
            )
        {
            // The member keeps the value from its constructor. Invalid JSON of other state fails the read.
        }
    }
}
