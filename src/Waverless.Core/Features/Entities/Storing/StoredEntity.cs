using Waverless.Kv;

namespace Waverless.Entities.Storing;

/// <summary>Type, revision and index keys of a stored entity, needed to replace the entity.</summary>
/// <param name="Type">
/// The <see cref="EntityType{T}"/> of the entity. Another entity type can use the same keys but have
/// different indexes.
/// </param>
/// <param name="Revision">Revision number of the entity. Null if it does not exist.</param>
/// <param name="IndexKeys">Keys of its index entries.</param>
internal sealed record StoredEntity(object Type, ulong? Revision, KvKey[] IndexKeys);
