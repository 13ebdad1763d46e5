using Waverless.Apps;

namespace Waverless.Scripts.Grants;

/// <summary>What the host allows its scripts, beyond their manifests.</summary>
internal sealed class ScriptPermissions
{
    public List<Func<string, FunctionAddress, bool>> Calls { get; } = [];

    public List<Func<string, bool>> Loops { get; } = [];

    /// <summary>Request headers that scripts can read, and restricted headers that they can set.</summary>
    public HashSet<string> Headers { get; } =
        new(StringComparer.OrdinalIgnoreCase)
        {
            "Accept",
            "Accept-Language",
            "Content-Type",
            "If-Match",
            "If-None-Match",
            "User-Agent",
        };

    public bool MayCall(string app, FunctionAddress target) =>
        Calls.Exists(rule => Ask(caller => rule(caller, target), app));

    public bool MayLoop(string app) => Loops.Exists(rule => Ask(rule, app));

    /// <summary>Runs a predicate of the host, whose exception the script must not see.</summary>
    public static bool Ask(Func<string, bool> predicate, string app)
    {
        try
        {
            return predicate(app);
        }
        catch (Exception failure)
        {
            throw new InvalidOperationException(
                $"A predicate of AddScripts failed for the app '{app}'.",
                failure
            );
        }
    }
}
