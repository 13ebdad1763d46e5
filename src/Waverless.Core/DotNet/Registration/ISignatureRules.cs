using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Waverless.Apps;

namespace Waverless.Runtime.Managed;

/// <summary>Lets a feature bind further types of payloads and return values for its functions.</summary>
internal interface ISignatureRules
{
    /// <summary>Sets <see cref="FunctionParameter.Read"/> if the feature binds a parameter.</summary>
    /// <exception cref="SignatureException">The function cannot have the parameter.</exception>
    [RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
    [RequiresDynamicCode(DelegateBinding.ReflectionWarning)]
    FunctionParameter Adapt(FunctionParameter parameter, FunctionManifest function);

    /// <summary>Returns the writer for the value of a method or its task. Null for the usual one.</summary>
    /// <exception cref="SignatureException">The function cannot return the value.</exception>
    [RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
    [RequiresDynamicCode(DelegateBinding.ReflectionWarning)]
    ResponseBinder? FindWriter(Type value, MethodInfo method);

    /// <summary>Returns why a function does not fit the others of its app. Null if it fits.</summary>
    string? FindError(FunctionDeclaration function, IEnumerable<FunctionManifest> app);
}
