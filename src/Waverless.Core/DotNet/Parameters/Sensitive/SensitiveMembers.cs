using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Serialization;

namespace Waverless.Runtime.Managed;

/// <summary>Derives the sensitive fields of a function from its signature.</summary>
internal static class SensitiveMembers
{
    /// <summary>Extends the configuration of a typed handler by its sensitive fields.</summary>
    /// <param name="configure">The configuration. Null if there is none.</param>
    /// <param name="handler">The handler, whose only input is its payload.</param>
    /// <param name="input">Contract of the payload. Null if the handler receives none.</param>
    /// <param name="output">Contract of the response. Null if the handler returns none.</param>
    public static Action<FunctionBuilder> Declare(
        Action<FunctionBuilder>? configure,
        Delegate handler,
        JsonTypeInfo? input,
        JsonTypeInfo? output
    ) =>
        builder =>
        {
            configure?.Invoke(builder);
            builder.SensitiveJson(input, output);
            builder.Json ??= (input ?? output) is { } type ? () => type.Options : null;
            if (handler.Method.GetParameters().Any(one => IsMarked(handler, one)))
            {
                builder.Sensitive(FunctionManifest.WholePayload);
            }
        };

    /// <summary>
    /// Copies a function declaration and adds the sensitive parameters of a method to the copy.
    /// Also adds the sensitive members of the method's parameter types and return type.
    /// </summary>
    [RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
    [RequiresDynamicCode(DelegateBinding.ReflectionWarning)]
    public static FunctionDeclaration AddTo(FunctionDeclaration declaration, Delegate handler)
    {
        var method = handler.Method;
        var names = new List<string>();
        foreach (var parameter in method.GetParameters())
        {
            var type = parameter.ParameterType;
            var isGroup = Has(parameter, "AsParametersAttribute");
            var isMarked = IsMarked(handler, parameter);
            if (isMarked)
            {
                names.AddRange(SensitiveMarks.NamesOf(parameter));
                names.AddRange(isGroup ? SensitiveMarks.AllNamesOf(type) : []);
            }

            // A marked member of a group of parameters can be the payload.
            if (
                (isMarked && !IsNamedValue(parameter, declaration.Manifest))
                || (isGroup && SensitiveMarks.Of(type).Count > 0)
            )
            {
                names.Add(FunctionManifest.WholePayload);
            }

            names.AddRange(FieldsOf(type, static contract => contract.AsPayload));
        }

        names.AddRange(FieldsOf(method.ReturnType, static contract => contract.AsResponse));
        return Add(declaration, names);
    }

    private static bool IsMarked(Delegate handler, ParameterInfo parameter) =>
        SensitiveMarks.IsMarked(parameter)
        || MethodAncestry.Implemented(
            handler.Method,
            MethodAncestry.ClassOf(handler),
            one => one.GetParameters().Skip(parameter.Position).Take(1).Any(SensitiveMarks.IsMarked)
        )
            is not [];

    /// <summary>Returns whether a parameter is read by name and never receives the payload.</summary>
    private static bool IsNamedValue(ParameterInfo parameter, FunctionManifest manifest) =>
        Has(parameter, "FromQueryAttribute")
        || Has(parameter, "FromHeaderAttribute")
        || Has(parameter, "FromRouteAttribute")
        || (
            !Has(parameter, "FromBodyAttribute")
            && manifest.Http.Any(http =>
                http.Route is { } route
                && RouteSyntax.Read(route, out var names) is null
                && names.Contains(parameter.Name, StringComparer.OrdinalIgnoreCase)
            )
        );

    private static bool Has(ParameterInfo parameter, string attribute) =>
        parameter.CustomAttributes.Any(one => one.AttributeType.Name == attribute);

    [RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
    [RequiresDynamicCode(DelegateBinding.ReflectionWarning)]
    private static IEnumerable<string> FieldsOf(
        Type type,
        Func<SensitiveContract, IEnumerable<string>> fields
    )
    {
        // A parameter can also be a service, for which no contract must be built.
        var marked = SensitiveMarks.Within(type);
        if (marked.Count == 0)
        {
            return [];
        }

        // Types such as Task<T> and Ok<T> are not serialized themselves.
        var isWrapper =
            typeof(Task).IsAssignableFrom(type)
            || typeof(Delegate).IsAssignableFrom(type)
            || (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(ValueTask<>))
            || type.GetInterface("IResult") is not null;
        return !isWrapper && SensitiveContract.Find(WebJson.Options, type) is { } contract
            ? fields(SensitiveContract.Of(contract))
            : marked.Concat(type.GenericTypeArguments.SelectMany(part => FieldsOf(part, fields)));
    }

    private static FunctionDeclaration Add(
        FunctionDeclaration declaration,
        IEnumerable<string> names
    ) =>
        declaration with
        {
            Manifest = declaration.Manifest with
            {
                Sensitive =
                [
                    .. declaration.Manifest.Sensitive.Union(names, StringComparer.Ordinal),
                ],
            },
        };
}
