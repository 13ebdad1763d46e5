using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Waverless.Serialization;

namespace Waverless.Entities.Json;

/// <summary>Writes and reads the JSON of entities. Reports values that would change.</summary>
/// <param name="json">Contract from a JSON context, or from the source generator.</param>
/// <param name="getOnly">State that the context does not read. Null if there is none.</param>
internal sealed class EntityCodec<T>(JsonTypeInfo<T> json, GetOnlyMembers? getOnly)
    where T : class, IEntity<T>
{
    private readonly PrivateFields _private = PrivateFields.Of(typeof(T));

    public ValueShape? Shape => Codec.Shape;

    private JsonCodec Codec =>
        field ??= JsonCodec.ForStored(
            json,
            isWhole: json.Options.TypeInfoResolver is EntityContract,
            canBeStale: json.Options.TypeInfoResolver is EntityContract { CanBeStale: true },
            getOnly
        );

    /// <exception cref="NotSupportedException">The JSON would be read as another value.</exception>
    public byte[] Write(T entity, LossPolicy losses)
    {
        if (entity.GetType() != typeof(T) && losses.IsWatched && !KeepsSubtype(entity.GetType()))
        {
            losses.Report(WholeContract.LossOfSubtype(entity.GetType(), typeof(T)));
        }

        var bytes = Codec.Write(entity, losses);
        if (
            json.Options.TypeInfoResolver is EntityContract { HasUnstoredMembers: true } generated
            && losses.IsWatched
            && Read(bytes) is { } copy
        )
        {
            losses.Report(Loss.Worst(generated.FindLosses(entity, copy)));
        }

        if (losses.IncludesPrivate && json.Options.TypeInfoResolver is EntityContract)
        {
            losses.Report(FindPrivateLoss(entity, bytes));
        }

        return bytes;
    }

    public T? Read(ReadOnlySpan<byte> bytes) => Read(bytes, Misfit.IgnoreAll);

    public T? Read(ReadOnlySpan<byte> bytes, Predicate<string>? ignores) =>
        Codec.Read<T>(ScriptMarks.Round(bytes, json), ignores);

    /// <inheritdoc cref="UnknownMembers.Keep"/>
    public byte[] KeepUnknown(
        ReadOnlySpan<byte> stored,
        byte[] written,
        Predicate<string>? isLeftover
    ) => UnknownMembers.Keep(stored, written, Codec.ShapeFor(stored), isLeftover);

    public string? FindMismatch(ReadOnlySpan<byte> bytes) =>
        MemberCheck.Find(Codec.Rename(bytes), Read(bytes), Codec.ContractFor(bytes));

    // The nested classes of a generated contract have no private fields.
    private Loss? FindPrivateLoss(T entity, byte[] bytes)
    {
        var fields = entity.GetType() == typeof(T) ? _private : PrivateFields.Of(entity.GetType());
        return !fields.IsEmpty && Read(bytes) is { } copy && copy.GetType().IsInstanceOfType(entity)
            ? PrivateFields.Of(copy.GetType()).FindLoss(entity, copy)
            : null;
    }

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
