using System.ComponentModel;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Waverless.Serialization;

namespace Waverless.Entities.Json;

/// <summary>
/// The get-only properties of an entity, and of the classes in it, that hold state. For generated code.
/// </summary>
/// <remarks>
/// Each instance creates its own mutable value for such a property, without using other members or
/// arguments. The value therefore cannot be an outdated result of a constructor.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GetOnlyMembers : IStateMembers
{
    private readonly Dictionary<
        (Type, string),
        Func<JsonPropertyInfo, Action<object, object>>
    > _setters = [];

    /// <summary>Adds a collection whose items a read replaces. The collection keeps its comparer.</summary>
    /// <typeparam name="TClass">Class of the instances.</typeparam>
    /// <typeparam name="TItem">Type of the items.</typeparam>
    /// <param name="name">Name of the property.</param>
    /// <param name="get">Returns the collection.</param>
    public GetOnlyMembers Refill<TClass, TItem>(string name, Func<TClass, ICollection<TItem>> get)
        where TClass : class
    {
        _setters[(typeof(TClass), name)] = _ => Set;
        return this;

        void Set(object owner, object stored)
        {
            var items = get((TClass)owner);
            items.Clear();
            foreach (var item in (IEnumerable<TItem>)stored)
            {
                items.Add(item);
            }
        }
    }

    /// <summary>Adds a property whose value a read replaces.</summary>
    /// <typeparam name="TClass">Class of the instances.</typeparam>
    /// <param name="name">Name of the property.</param>
    /// <param name="field">Field that holds the value.</param>
    public GetOnlyMembers Replace<TClass>(string name, FieldInfo field)
        where TClass : class
    {
        _setters[(typeof(TClass), name)] = member =>
            new RestoredMember(member, field.SetValue, field, member.Options).Set;
        return this;
    }

    bool IStateMembers.Contains(Type owner, string name) => _setters.ContainsKey((owner, name));

    void IStateMembers.AddSetter(JsonTypeInfo owner, JsonPropertyInfo member, string name)
    {
        var set = _setters[(owner.Type, name)](member);
        var next = owner.OnDeserialized;
        var hasCallback = owner.Type.IsAssignableTo(typeof(IJsonOnDeserialized));

        // Other setters and the callback can add items too, so the stored value is applied after them.
        var pending = new ConditionalWeakTable<object, object?>();
        member.Set = pending.AddOrUpdate;
        owner.OnDeserialized = value =>
        {
            pending.Remove(value, out var stored);
            if (stored is not null)
            {
                set(value, stored);
            }

            next?.Invoke(value);
            if (stored is not null && hasCallback)
            {
                set(value, stored);
            }
        };
    }
}
