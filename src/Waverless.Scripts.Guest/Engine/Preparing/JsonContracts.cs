using System.Text.Json;

namespace Waverless.Scripts.Engine;

/// <summary>Creates the JSON contracts of the types that a script is likely to read or write.</summary>
internal sealed class JsonContracts
{
    private const int ContractsMax = 64;

    /// <summary>
    /// Equal options share their contracts, so these also serve options that a script creates.
    /// </summary>
    private static readonly JsonSerializerOptions[] CommonOptions =
    [
        JsonSerializerOptions.Default,
        JsonSerializerOptions.Web,
        new(JsonSerializerOptions.Default) { PropertyNameCaseInsensitive = true },
        new(JsonSerializerOptions.Default) { PropertyNamingPolicy = JsonNamingPolicy.CamelCase },
    ];

    private readonly Queue<(Type Type, bool IsDirect)> _open = [];
    private readonly HashSet<(Type Type, bool IsDirect)> _seen = [];
    private readonly List<Type> _instances = [];
    private bool _hasUntypedValues;

    public bool HasWork => _open.Count > 0;

    /// <summary>
    /// Adds a type that crosses the boundary, or that is passed directly to the serializer.
    /// </summary>
    public void Add(Type type, bool isDirect = false)
    {
        _hasUntypedValues |=
            type == typeof(object)
            || type.GetElementType() == typeof(object)
            || type.GenericTypeArguments.Contains(typeof(object));
        if (_seen.Count < ContractsMax && _seen.Add((type, isDirect)))
        {
            _open.Enqueue((type, isDirect));
        }
    }

    public void AddCall(MonoMethod method)
    {
        if (!method.IsGeneric)
        {
            return;
        }

        var owner = method.Class.Name;
        var isDirect =
            owner.SequenceEqual("JsonSerializer"u8) || owner.EndsWith("JsonExtensions"u8);
        if (
            (isDirect || owner.SequenceEqual("ScriptJson"u8))
            && method.Reflect().GetGenericArguments() is [var type]
        )
        {
            Add(type, isDirect);
        }

        // The arguments of grants are objects.
        _hasUntypedValues |= owner.SequenceEqual("ScriptGrants"u8);
    }

    /// <summary>Adds a type whose instances the script can pass as an <see cref="object"/>.</summary>
    public void AddInstance(MonoClass created)
    {
        if (created.Name.EndsWith("SelectIterator`2"u8) && !created.IsGuarded)
        {
            _instances.Add(
                typeof(IEnumerable<>).MakeGenericType(created.Type.GenericTypeArguments[1])
            );
        }

        var isData = created.IsGuarded
            ? created.Name.StartsWith("<>f__"u8) || !created.Name.StartsWith("<"u8)
            : created.Name.SequenceEqual("List`1"u8)
                && ScriptLoader.IsOwn(created.Type.GenericTypeArguments[0]);
        if (isData && !created.Type.IsAssignableTo(typeof(Exception)))
        {
            _instances.Add(created.Type);
        }
    }

    public void Create()
    {
        if (_hasUntypedValues)
        {
            _instances.ForEach(type => Add(type));
            _instances.Clear();
        }

        while (_open.TryDequeue(out var next))
        {
            try
            {
                Create(next.Type, next.IsDirect);
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                // A call that uses the type gets the same exception.
            }
        }
    }

    private static void Create(Type type, bool isDirect)
    {
        if (!isDirect)
        {
            ScriptJson.CodecOf(type);
            return;
        }

        foreach (var options in CommonOptions)
        {
            options.MakeReadOnly();
            options.GetTypeInfo(type);
        }
    }
}
