using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using Binding = Waverless.Runtime.FunctionContextBindingExtensions;

namespace Waverless.Runtime.Managed;

/// <summary>Finds the parsers of the types that minimal APIs read from a string.</summary>
[RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
[RequiresDynamicCode(DelegateBinding.ReflectionWarning)]
internal static class QueryParsers
{
    private delegate bool CultureParser<T>(string text, IFormatProvider culture, out T value);

    /// <summary>Returns the <see cref="QueryParser{T}"/> of a type. Null if the type has none.</summary>
    public static object? Of(Type type) =>
        Nullable.GetUnderlyingType(type) is { } inner
            ? Of(inner) is { } parser
                ? Call(Binding.NullableParser<int>, inner, parser)
                : null
            : type.IsEnum
                ? Call(Binding.EnumParser<DayOfWeek>, type)
                : IsParsable(type)
                    ? Call(Binding.ValueParser<int>, type)
                    : type == typeof(Uri)
                        ? new QueryParser<Uri>(TryParseUri)
                        : FindTryParse(type, typeof(string), typeof(IFormatProvider))
                            is { } withCulture
                            ? Call(Invariant<int>, type, withCulture)
                            : FindTryParse(type, typeof(string))
                                ?.CreateDelegate(typeof(QueryParser<>).MakeGenericType(type));

    /// <summary>Returns whether a type implements <see cref="IParsable{T}"/>.</summary>
    public static bool IsParsable(Type type) => Implements(type, typeof(IParsable<>));

    /// <summary>Returns whether a type implements a generic interface with itself as the argument.</summary>
    public static bool Implements(Type type, Type definition) =>
        type.GetInterfaces()
            .Any(implemented =>
                implemented.IsGenericType
                && implemented.GetGenericTypeDefinition() == definition
                && implemented.GetGenericArguments()[0] == type
            );

    /// <summary>Calls a generic method with another type argument.</summary>
    public static object Call(Delegate method, Type type, params object[] arguments) =>
        method.Method.GetGenericMethodDefinition().MakeGenericMethod(type).Invoke(null, arguments)!;

    private static MethodInfo? FindTryParse(Type type, params Type[] first) =>
        type.GetMethods(BindingFlags.Public | BindingFlags.Static | BindingFlags.FlattenHierarchy)
            .FirstOrDefault(method =>
                method is { Name: "TryParse", IsGenericMethod: false, IsAbstract: false }
                && method.ReturnType == typeof(bool)
                && method
                    .GetParameters()
                    .Select(parameter => parameter.ParameterType)
                    .SequenceEqual([.. first, type.MakeByRefType()])
            );

    private static QueryParser<T> Invariant<T>(MethodInfo method)
    {
        var parse = method.CreateDelegate<CultureParser<T>>();
        return (string text, [MaybeNullWhen(false)] out T value) =>
            parse(text, CultureInfo.InvariantCulture, out value);
    }

    private static bool TryParseUri(string text, [MaybeNullWhen(false)] out Uri value) =>
        Uri.TryCreate(text, UriKind.RelativeOrAbsolute, out value);
}
