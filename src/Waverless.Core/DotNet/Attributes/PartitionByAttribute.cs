using Waverless.Runtime.Managed;

namespace Waverless.Functions;

/// <summary>
/// Declares the partition key of a function. The function runs in the partition of that key, and
/// passes the key on to the work that it starts.
/// </summary>
/// <remarks>
/// By default, the key is the route value, parameter, key placeholder or payload member with the given
/// name. Set at most one of <see cref="Header"/>, <see cref="Claim"/>, <see cref="Query"/> and
/// <see cref="Member"/> to use another value. On a class, the attribute applies to the methods that have
/// none of their own.
/// </remarks>
/// <param name="name">Name of the key, or the path of a payload member. Case-insensitive.</param>
[AttributeUsage(AttributeTargets.Method | AttributeTargets.Class)]
public sealed class PartitionByAttribute(string name) : Attribute, IInheritedSetting
{
    internal PartitionByAttribute(
        string name,
        string? header,
        string? claim,
        string? query,
        string? member,
        Type? keyType
    )
        : this(name) =>
        (Header, Claim, Query, Member, KeyType) = (header, claim, query, member, keyType);

    /// <summary>Name of the key. Placeholders with this name partition the keys that they match.</summary>
    public string Name { get; } = name;

    /// <summary>Header of HTTP requests that contains the key. Default: null.</summary>
    public string? Header { get; set; }

    /// <summary>Type of the user's claim that contains the key. Default: null.</summary>
    public string? Claim { get; set; }

    /// <summary>Parameter of the query string that contains the key. Default: null.</summary>
    public string? Query { get; set; }

    /// <summary>
    /// Path of the payload member that contains the key, such as <c>Customer.Id</c>, or <c>$</c> for the
    /// whole payload. Default: null.
    /// </summary>
    public string? Member { get; set; }

    /// <summary>Type of the key, which makes all spellings of a number or Guid the same key.</summary>
    /// <value>Default: the type of the parameter or member that receives the key, or string.</value>
    public Type? KeyType { get; set; }

    void IFunctionSetting.ApplyTo(SettingTarget target)
    {
        if (target.Nearer.Partition is null)
        {
            target.Function.DeclaresKey(this, target.IsOfClass, target.Nearer.PayloadName);
        }
    }
}
