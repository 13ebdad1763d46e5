using Npgsql;

namespace Waverless.Storage.Postgres.Connections;

/// <summary>Converts a <c>postgres://</c> URL to the settings of an Npgsql connection string.</summary>
/// <remarks><see cref="Uri"/> cannot read these URLs, because they can list several hosts.</remarks>
internal static class PostgresUrl
{
    public static bool IsUrl(string text) =>
        text.TrimStart().StartsWith("postgres://", StringComparison.OrdinalIgnoreCase)
        || text.TrimStart().StartsWith("postgresql://", StringComparison.OrdinalIgnoreCase);

    /// <exception cref="Hosting.Cluster.ClusterSetupException">The URL is invalid.</exception>
    public static List<(string Key, string Value)> Read(string url)
    {
        var (location, query) = Cut(url.Trim().Split("://", 2)[1], '?');
        var (authority, database) = Cut(location, '/');
        var at = authority.LastIndexOf('@');
        var (user, password) = Cut(at < 0 ? "" : authority[..at], ':');
        var hosts = authority[(at + 1)..];
        var parameters = query
            .Split('&', StringSplitOptions.RemoveEmptyEntries)
            .Select(parameter => Cut(parameter, '='))
            .ToList();
        if (
            database.Contains('@', StringComparison.Ordinal)
            || (
                query.Contains('@', StringComparison.Ordinal)
                && !parameters.TrueForAll(HasNoStrayAt)
            )
        )
        {
            throw ConnectionString.Invalid(
                "the URL has an '@' after its host. In a password, write '/' as %2F and '?' as %3F"
            );
        }

        List<(string Key, string Value)> settings =
        [
            .. ReadHosts(hosts),
            ("Username", Uri.UnescapeDataString(user)),
            ("Password", Uri.UnescapeDataString(password)),
            ("Database", Uri.UnescapeDataString(database)),
            .. parameters.SelectMany(parameter =>
                Convert(
                    Uri.UnescapeDataString(parameter.Before),
                    Uri.UnescapeDataString(parameter.After)
                )
            ),
        ];
        settings.RemoveAll(setting => setting.Value.Length == 0);
        var root = parameters.FindLast(parameter => parameter.Before == "sslrootcert").After;
        var mode = settings.FindLast(setting => setting.Key == "SSL Mode").Value;
        return ModeFor(root, mode) is { } stricter
            ? [.. settings, ("SSL Mode", stricter)]
            : settings;
    }

    /// <summary>Returns the mode that a root certificate implies in libpq, but not in Npgsql.</summary>
    private static string? ModeFor(string? root, string? mode) =>
        (root, mode?.ToUpperInvariant()) switch
        {
            ("system", not "DISABLE") => "VerifyFull",
            ({ Length: > 0 }, "REQUIRE") => "VerifyCA",
            _ => null,
        };

    /// <summary>
    /// Returns whether a parameter is free of '@', or is one that can contain it. Any other '@' is
    /// probably the end of a password that contains '?'.
    /// </summary>
    private static bool HasNoStrayAt((string Name, string Value) parameter) =>
        parameter.Name is "user" or "password" or "sslpassword" or "application_name"
        || !$"{parameter.Name}{parameter.Value}".Contains('@', StringComparison.Ordinal);

    private static (string, string)[] ReadHosts(string hosts)
    {
        var colon = hosts.LastIndexOf(':');
        var hasOnePort =
            colon > hosts.LastIndexOf(']') && !hosts.Contains(',', StringComparison.Ordinal);
        var host = Uri.UnescapeDataString(hasOnePort ? hosts[..colon] : hosts);
        return
        [
            ("Host", host.Contains(',', StringComparison.Ordinal) ? host : host.Trim('[', ']')),
            ("Port", hasOnePort ? hosts[(colon + 1)..] : ""),
        ];
    }

    /// <summary>Converts a parameter of libpq. Other names are passed on as names of Npgsql.</summary>
    private static (string, string)[] Convert(string name, string value) =>
        name switch
        {
            "user" => [("Username", value)],
            "dbname" => [("Database", value)],
            "sslmode" => [("SSL Mode", value.Replace("-", "", StringComparison.Ordinal))],
            "ssl" when value == "true" => [("SSL Mode", "Require")],
            "sslrootcert" => value == "system" ? [] : [("Root Certificate", value)],
            "sslcert" => [("SSL Certificate", value)],
            "gssencmode" => [("GSS Encryption Mode", value)],
            "connect_timeout" => [("Timeout", value)],
            "schema" or "currentSchema" => [("Search Path", value)],

            // The node always selects the server that accepts writes, and detects poolers itself.
            "target_session_attrs" when value is "any" or "read-write" or "primary" => [],
            "pgbouncer" or "supa" => [],
            _ when name != "target_session_attrs"
                    && name.Replace("_", "", StringComparison.Ordinal) is var key
                    && new NpgsqlConnectionStringBuilder().ContainsKey(key) => [(key, value)],
            _ => throw ConnectionString.Invalid($"the URL's parameter '{name}' is not supported"),
        };

    private static (string Before, string After) Cut(string text, char separator) =>
        text.Split(separator, 2) is [var before, var after] ? (before, after) : (text, "");
}
