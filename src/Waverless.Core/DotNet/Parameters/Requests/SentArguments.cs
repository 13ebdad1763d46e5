using System.Text.Json;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Serialization;

namespace Waverless.Runtime.Managed;

/// <summary>The rules for a JSON object whose members are the arguments of a function.</summary>
internal static class SentArguments
{
    /// <summary>Returns whether a sender has chosen the arguments, which must then all arrive.</summary>
    /// <remarks>A continuation takes only the members of a result that it needs.</remarks>
    public static bool AreChosen(Invocation call) =>
        call.Event is not { } cause
        || JobOrigin.Decode(cause.StartedBy)?.Kind != JobOrigin.Continuation;

    /// <summary>Returns the argument that was sent under a former name. Undefined if there is none.</summary>
    public static JsonElement FindFormer(
        JsonElement all,
        FormerMember[] former,
        string parameter
    ) =>
        former is []
            ? default
            : all.EnumerateObject()
                .LastOrDefault(one => FormerMember.Find(former, one.Name)?.Current == parameter)
                .Value;

    /// <summary>Creates the error for an argument that no parameter receives.</summary>
    /// <param name="call">The invocation.</param>
    /// <param name="unknown">Name of the argument.</param>
    /// <param name="lacking">Name of a parameter that has no argument. Null if there is none.</param>
    public static InvocationRefusedException Refuse(
        Invocation call,
        string unknown,
        string? lacking
    )
    {
        var name = Misfit.Shorten(unknown);
        return InvocationRefusedException.OfMisfit(
            $"'{call.Address}' cannot run, because it has no parameter for the argument '{name}'"
                + (
                    lacking is null
                        ? $". Add the parameter. To discard the argument, add {new FormerMember(name, null)} "
                        : $", and no argument for '{lacking}'. If the parameter was renamed, add "
                            + $"{new FormerMember(name, lacking)} "
                )
                + "to the method."
        );
    }
}
