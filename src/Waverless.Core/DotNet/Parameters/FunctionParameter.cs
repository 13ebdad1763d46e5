using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace Waverless.Runtime.Managed;

/// <summary>A parameter of a delegate.</summary>
/// <param name="Type">Type of the parameter.</param>
/// <param name="Declaration">
/// Declaration of the parameter, with its name, attributes and default value.
/// </param>
/// <param name="Nullability">Whether the declaration accepts null.</param>
internal sealed record FunctionParameter(
    Type Type,
    ParameterInfo Declaration,
    NullabilityState Nullability
)
{
    /// <summary>
    /// Whether the parameter accepts null. True for code without nullability annotations.
    /// </summary>
    public bool AcceptsNull => Nullability is not NullabilityState.NotNull || AllowsEmptyBody;

    /// <summary>Whether the parameter is nullable or has a default value.</summary>
    public bool IsOptional =>
        Declaration.HasDefaultValue || Nullability is NullabilityState.Nullable || AllowsEmptyBody;

    /// <summary>Whether the parameter has <c>[FromBody(EmptyBodyBehavior = Allow)]</c>.</summary>
    public bool AllowsEmptyBody { get; init; } =
        HasEmptyBodyBehavior(Declaration.GetCustomAttributesData());

    /// <summary>
    /// Default value of the parameter. Null if there is none, or if it is the default value of a
    /// value type.
    /// </summary>
    public object? Default => Declaration.HasDefaultValue ? Declaration.DefaultValue : null;

    /// <summary>
    /// Creates the argument from a payload of <see cref="Type"/>, which is then not the declared type. Null
    /// for an ordinary parameter.
    /// </summary>
    public Func<FunctionContext, ValueTask<object?>>? Read { get; init; }

    /// <summary>The type without <see cref="Nullable{T}"/>.</summary>
    public Type ValueType => Nullable.GetUnderlyingType(Type) ?? Type;

    /// <summary>Throws if <see cref="BindingRules"/> has returned a reason.</summary>
    public void Refuse(string? reason)
    {
        if (reason is not null)
        {
            throw new SignatureException($"The parameter {this} {reason}.");
        }
    }

    /// <summary>Returns whether one of the attributes allows an empty body.</summary>
    public static bool HasEmptyBodyBehavior(IEnumerable<CustomAttributeData> attributes) =>
        attributes
            .SelectMany(attribute => attribute.NamedArguments)
            .Any(argument => argument is { MemberName: "EmptyBodyBehavior", TypedValue.Value: 1 });

    /// <summary>Returns the parameters of a delegate in order.</summary>
    [RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
    public static FunctionParameter[] Of(Delegate function)
    {
        // Take the types from the delegate, because they can be more specific than the method's
        // types. Take the names and attributes from the method. Skip the method's first parameter
        // if the delegate has already bound it, such as the "this" parameter of an extension
        // method.
        var wanted = function.GetType().GetMethod("Invoke")!.GetParameters();
        var declared = function.Method.GetParameters();
        var first = declared.Length - wanted.Length;
        return
        [
            .. wanted.Select(
                (parameter, i) =>
                    Of(parameter.ParameterType, first < 0 ? parameter : declared[first + i])
            ),
        ];
    }

    public static FunctionParameter Of(Type type, ParameterInfo declaration) =>
        new(type, declaration, new NullabilityInfoContext().Create(declaration).WriteState);

    /// <summary>Returns the parameter's name and type for use in error messages.</summary>
    public override string ToString() => $"'{Declaration.Name}' ({TypeText.Of(Type)})";
}
