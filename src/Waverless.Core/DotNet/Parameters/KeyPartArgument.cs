using System.Diagnostics.CodeAnalysis;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Binds parameters to named placeholders in the key that started the invocation.
/// </summary>
[RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
[RequiresDynamicCode(DelegateBinding.ReflectionWarning)]
internal static class KeyPartArgument
{
    public static ParameterBinder Bind(FunctionParameter parameter)
    {
        var (name, type, isOptional) = (
            parameter.Declaration.Name!,
            parameter.ValueType,
            parameter.IsOptional
        );
        return QueryParsers.Implements(type, typeof(ISpanParsable<>))
            ? (ParameterBinder)QueryParsers.Call(BindParsed<int>, type, parameter)
            : context =>
                FunctionContextKeyExtensions.GetKeyId(context, name, type, isOptional)
                ?? parameter.Default;
    }

    private static ParameterBinder BindParsed<T>(FunctionParameter parameter)
        where T : ISpanParsable<T>
    {
        var name = parameter.Declaration.Name!;
        if (!parameter.IsOptional)
        {
            return context => context.GetKeyPart<T>(name);
        }

        var substitute = parameter.Default;
        return context => context.TryGetKeyPart<T>(name, out var part) ? part : substitute;
    }
}
