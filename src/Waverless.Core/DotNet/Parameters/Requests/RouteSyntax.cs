namespace Waverless.Runtime.Managed;

/// <summary>
/// Reads the names of the parameters in a route template. ASP.NET Core parses the rest of the
/// template when the routes are mapped. This file is also compiled into the source generator, so it
/// must be compatible with netstandard2.0.
/// </summary>
internal static class RouteSyntax
{
    /// <summary>Reads the parameters of a route template.</summary>
    /// <param name="route">Route template, such as <c>employees/{id:int}/claims</c>.</param>
    /// <param name="names">Names of the parameters in order.</param>
    /// <returns>
    /// Null if the template is valid. Otherwise, a phrase that completes "the route ...".
    /// </returns>
    public static string? Read(string route, out List<string> names)
    {
        names = [];
        if (route.Length == 0)
        {
            // An empty route is valid and matches the app's base path.
            return null;
        }

        if (route.Trim('/').Length == 0)
        {
            return "is empty";
        }

        if (route[0] is '~' or '?' || (route.Length > 1 && route[0] == '/' && route[1] == '/'))
        {
            return "has an invalid beginning";
        }

        if (route[0] == '/' && route.Length > 1 && route[1] == '{')
        {
            return "begins with a parameter, so it would also match the paths of other endpoints";
        }

        for (var at = 0; at < route.Length; at++)
        {
            if (route[at] != '{')
            {
                continue;
            }

            if (at + 1 < route.Length && route[at + 1] == '{')
            {
                at++;
                continue;
            }

            var end = EndOf(route, at);
            if (end < 0)
            {
                return "has a '{' without a '}'";
            }

            var name = NameOf(route.Substring(at + 1, end - at - 1));
            if (name.Length == 0)
            {
                return "has a parameter without a name";
            }

            if (
                names.Exists(known =>
                    string.Equals(known, name, StringComparison.OrdinalIgnoreCase)
                )
            )
            {
                return $"has the parameter '{name}' twice";
            }

            names.Add(name);
            at = end;
        }

        return null;
    }

    /// <summary>
    /// Returns the position of the brace that closes a parameter, or -1 if there is none. Skips doubled
    /// braces, which are escaped braces in constraints such as regular expressions.
    /// </summary>
    private static int EndOf(string route, int open)
    {
        for (var at = open + 1; at < route.Length; at++)
        {
            if (route[at] != '}')
            {
                continue;
            }

            if (at + 1 == route.Length || route[at + 1] != '}')
            {
                return at;
            }

            at++;
        }

        return -1;
    }

    private static string NameOf(string parameter)
    {
        var text = parameter.TrimStart('*');
        var end = text.IndexOfAny([':', '=', '?']);
        return end < 0 ? text : text.Substring(0, end);
    }
}
