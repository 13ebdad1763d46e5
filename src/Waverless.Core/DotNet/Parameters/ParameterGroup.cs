using System.ComponentModel.DataAnnotations;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace Waverless.Runtime.Managed;

/// <summary>A parameter with <c>[AsParameters]</c>. Each of its members is bound as a parameter.</summary>
[RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
internal sealed class ParameterGroup
{
    public const string Marker = "Microsoft.AspNetCore.Http.AsParametersAttribute";

    private readonly Type _type;
    private readonly ConstructorInfo? _constructor;
    private readonly PropertyInfo[] _properties = [];

    private ParameterGroup(FunctionParameter parameter)
    {
        _type = parameter.Type;
        var constructors = _type.GetConstructors();
        if (
            Array.Exists(constructors, one => one.GetParameters().Length == 0)
            || (constructors is [] && _type.IsValueType)
        )
        {
            _properties = Array.FindAll(
                _type.GetProperties(BindingFlags.Public | BindingFlags.Instance),
                property => property.SetMethod is { IsPublic: true }
            );
            Members = [.. _properties.Select(Of)];
        }
        else if (constructors is [var only])
        {
            _constructor = only;
            Members = [.. only.GetParameters().Select(Of)];
        }

        parameter.Refuse(
            BindingRules.RefuseGroup(
                canBeCreated: Members is not [] && !_type.IsAbstract,
                parameter.IsOptional,
                Array.Exists(Members, IsGroup)
            )
        );
    }

    public FunctionParameter[] Members { get; } = [];

    /// <summary>Returns the group of a parameter. Null if the parameter is not marked.</summary>
    /// <exception cref="SignatureException">The type of the parameter cannot be created.</exception>
    public static ParameterGroup? Find(FunctionParameter parameter) =>
        IsGroup(parameter) ? new ParameterGroup(parameter) : null;

    /// <summary>Returns a binder that creates the argument from the values of its members.</summary>
    public ParameterBinder Bind(ParameterBinder[] members) =>
        context =>
        {
            var values = Array.ConvertAll(members, member => member(context));
            var group =
                _constructor?.Invoke(BindingFlags.DoNotWrapExceptions, null, values, null)
                ?? Activator.CreateInstance(_type)!;
            for (var i = 0; i < _properties.Length; i++)
            {
                _properties[i].SetValue(group, values[i]);
            }

            InputRules.CheckObject(context, "", group, Array.Empty<ValidationAttribute>());
            return group;
        };

    private static bool IsGroup(FunctionParameter parameter) =>
        parameter.Declaration.GetCustomAttributes().Any(one => one.GetType().FullName == Marker);

    private FunctionParameter Of(ParameterInfo parameter)
    {
        // The attributes of a record's parameter can have the target 'property'.
        var property = Array.Find(_type.GetProperties(), one => one.Name == parameter.Name);
        var described = new DescribedParameter(
            parameter.Member,
            parameter.Name!,
            parameter.ParameterType,
            parameter.GetCustomAttributes().Concat(property?.GetCustomAttributes() ?? []),
            parameter
        );
        return FunctionParameter.Of(parameter.ParameterType, parameter) with
        {
            Declaration = described,
            AllowsEmptyBody = FunctionParameter.HasEmptyBodyBehavior(
                parameter.CustomAttributes.Concat(property?.CustomAttributes ?? [])
            ),
        };
    }

    private static FunctionParameter Of(PropertyInfo property) =>
        new(
            property.PropertyType,
            new DescribedParameter(
                property,
                property.Name,
                property.PropertyType,
                property.GetCustomAttributes(),
                null
            ),
            new NullabilityInfoContext().Create(property).WriteState
        )
        {
            AllowsEmptyBody = FunctionParameter.HasEmptyBodyBehavior(property.CustomAttributes),
        };
}
