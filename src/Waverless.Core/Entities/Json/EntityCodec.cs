using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Waverless.Binary;

namespace Waverless.Entities.Json;

/// <summary>Writes and reads the JSON of entities. Rejects values that would change.</summary>
/// <param name="json">Contract from a JSON context, or from the source generator.</param>
internal sealed class EntityCodec<T>(JsonTypeInfo<T> json)
    where T : class, IEntity<T>
{
    private readonly JsonCodec _codec = JsonCodec.ForStored(
        json,
        isWhole: json.Options.TypeInfoResolver is EntityContract or EntityJson<T>
    );

    /// <exception cref="NotSupportedException">The JSON would be read as another value.</exception>
    public byte[] Write(T entity)
    {
        if (entity.GetType() != typeof(T) && !KeepsSubtype(entity.GetType()))
        {
            throw WholeContract.UndeclaredSubtype(entity.GetType(), typeof(T));
        }

        var bytes = _codec.Write(entity);
        return
            json.Options.TypeInfoResolver is EntityContract { HasUnstoredMembers: true } generated
            && Read(bytes) is { } copy
            && copy.GetType() == entity.GetType()
            && generated.FindLostMember(entity, copy) is { } member
            ? throw JsonCodec.LostMember(
                typeof(T),
                member,
                "set Json in [Entity] to a JSON context, "
            )
            : bytes;
    }

    public T? Read(ReadOnlySpan<byte> bytes) => _codec.Read<T>(bytes);

    private bool KeepsSubtype(Type type) =>
        json.Kind != JsonTypeInfoKind.Object
        || (
            json.PolymorphismOptions is { } subtypes
            && (
                subtypes.UnknownDerivedTypeHandling
                    != JsonUnknownDerivedTypeHandling.FailSerialization
                || subtypes.DerivedTypes.Any(one =>
                    one.DerivedType == type && one.TypeDiscriminator is not null
                )
            )
        );
}
