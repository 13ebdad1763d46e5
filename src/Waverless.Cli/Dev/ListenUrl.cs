namespace Waverless.Cli.Dev;

/// <summary>Determines the listen address of a local node's web server.</summary>
internal static class ListenUrl
{
    /// <summary>Returns the address to listen on for a URL from the command line.</summary>
    /// <exception cref="ToolException">
    /// The address is not on this machine, or it contains a path.
    /// </exception>
    public static string Of(Uri url)
    {
        if (url.Scheme != Uri.UriSchemeHttp || !url.IsLoopback || url.AbsolutePath != "/")
        {
            throw ToolException.Usage(
                $"'{url}' is not a local address; expected http://localhost and a port."
            );
        }

        // The server supports port 0 only for a single address, but 'localhost' stands for two
        // addresses.
        return url.Port == 0 ? "http://127.0.0.1:0" : url.GetLeftPart(UriPartial.Authority);
    }
}
