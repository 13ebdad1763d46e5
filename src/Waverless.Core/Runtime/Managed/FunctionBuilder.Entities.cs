using System.ComponentModel;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Entities.Maintenance;

namespace Waverless.Runtime.Managed;

public sealed partial class FunctionBuilder
{
    private readonly List<EntityKind> _entities = [];
    private TriggerEntity? _triggerEntity;

    /// <summary>Allows the function to read and query entities.</summary>
    /// <typeparam name="T">Type of the entities.</typeparam>
    public FunctionBuilder Reads<T>()
        where T : class, IEntity<T> => Grant<T>(KeyOperations.Get);

    /// <summary>Allows the function to read, query, write and delete entities.</summary>
    /// <typeparam name="T">Type of the entities.</typeparam>
    public FunctionBuilder Writes<T>()
        where T : class, IEntity<T> =>
        Grant<T>(KeyOperations.Get | KeyOperations.Set | KeyOperations.Delete);

    /// <summary>
    /// Reads the entity whose key started the invocation before the function is called. Used by generated
    /// code.
    /// </summary>
    /// <typeparam name="T">Type of the entity.</typeparam>
    /// <param name="isOptional">Whether the function is also called if the entity does not exist.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public FunctionBuilder TakesEntity<T>(bool isOptional)
        where T : class, IEntity<T>
    {
        _triggerEntity = _triggerEntity is null
            ? TriggerEntity.Of<T>(isOptional)
            : throw Invalid(TriggerEntity.Several);
        return this;
    }

    private FunctionBuilder Grant<T>(KeyOperations operations)
        where T : class, IEntity<T>
    {
        _entities.Add(EntityKind<T>.Instance);
        return Grant(T.Entity.Pattern, operations).Grant(T.Entity.IndexPattern, operations);
    }

    private TriggerEntity? DeclareTriggerEntity(FunctionManifest manifest) =>
        _triggerEntity?.Validate(manifest) is { } why ? throw Invalid(why) : _triggerEntity;
}
