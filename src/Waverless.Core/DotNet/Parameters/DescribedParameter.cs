using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace Waverless.Runtime.Managed;

/// <summary>A parameter that no method declares in this form, such as a property that is bound.</summary>
internal sealed class DescribedParameter : ParameterInfo
{
    private readonly Attribute[] _attributes;
    private readonly ParameterInfo? _declared;

    /// <param name="member">Member that the parameter belongs to.</param>
    /// <param name="name">Name of the parameter.</param>
    /// <param name="type">Type of the parameter.</param>
    /// <param name="attributes">Attributes of the parameter.</param>
    /// <param name="declared">Parameter that supplies the default value. Null if there is none.</param>
    public DescribedParameter(
        MemberInfo member,
        string name,
        Type type,
        IEnumerable<Attribute> attributes,
        ParameterInfo? declared
    )
    {
        (MemberImpl, NameImpl, ClassImpl, PositionImpl) = (member, name, type, -1);
        (_attributes, _declared) = ([.. attributes], declared);
    }

    public override bool HasDefaultValue => _declared?.HasDefaultValue == true;

    public override object? DefaultValue =>
        HasDefaultValue ? _declared!.DefaultValue : DBNull.Value;

    public override object[] GetCustomAttributes(bool inherit) => _attributes;

    // Callers cast the result to an array of the requested type.
    [UnconditionalSuppressMessage(
        "AOT",
        "IL3050",
        Justification = "Arrays of reference types share their code."
    )]
    public override object[] GetCustomAttributes(Type attributeType, bool inherit)
    {
        var found = Array.FindAll(_attributes, attributeType.IsInstanceOfType);
        var typed = Array.CreateInstance(attributeType, found.Length);
        found.CopyTo(typed, 0);
        return (object[])typed;
    }

    public override IList<CustomAttributeData> GetCustomAttributesData() => [];

    public override bool IsDefined(Type attributeType, bool inherit) =>
        Array.Exists(_attributes, attributeType.IsInstanceOfType);
}
