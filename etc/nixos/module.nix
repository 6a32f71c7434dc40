# Runs Dynflare as a service of NixOS.
{
  config,
  lib,
  pkgs,
  ...
}:
let
  cfg = config.services.dynflare;
  format = pkgs.formats.toml { };
  file = format.generate "dynflare.toml" cfg.settings;
in
{
  options.services.dynflare = {
    enable = lib.mkEnableOption "Dynflare, a dynamic DNS client";

    package = lib.mkOption {
      type = lib.types.package;
      description = "The package with the binary and its systemd unit.";
    };

    settings = lib.mkOption {
      inherit (format) type;
      default = { };
      example = {
        records = [ "home.example.org" ];
        providers.cloudflare.token = "credential:cloudflare-token";
      };
      description = "The content of the configuration file. Every user can read it, so it must not contain secrets.";
    };

    credentials = lib.mkOption {
      # Strings, because Nix copies paths to its store, which every user can read.
      type = lib.types.attrsOf lib.types.str;
      default = { };
      example = {
        cloudflare-token = "/run/secrets/cloudflare-token";
      };
      description = "Files with secrets. The settings refer to them as `credential:NAME`.";
    };
  };

  config = lib.mkIf cfg.enable {
    services.dynflare.settings.version = lib.mkDefault 1;
    environment.etc."dynflare/dynflare.toml".source = file;
    environment.systemPackages = [ cfg.package ];
    users.groups.dynflare = { };
    users.users.dynflare = {
      isSystemUser = true;
      group = "dynflare";
    };
    systemd.packages = [ cfg.package ];
    systemd.services.dynflare = {
      wantedBy = [ "multi-user.target" ];
      reloadTriggers = [ file ];
      serviceConfig.LoadCredential = lib.mapAttrsToList (name: path: "${name}:${path}") cfg.credentials;
    };
  };
}
