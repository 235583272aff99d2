//! The name of an image, by the rules of Docker.

const HUB: &str = "docker.io";

/// A name such as `redis`, `registry.example:5000/team/app:1` or `redis:7@sha256:…`.
#[derive(Clone, Copy)]
pub(super) struct ImageName<'a> {
    registry: &'a str,
    /// On Docker Hub it lacks `library/`.
    repository: &'a str,
    tag: Option<&'a str>,
    pub(super) digest: Option<&'a str>,
}

impl<'a> ImageName<'a> {
    pub(super) fn of(text: &'a str) -> ImageName<'a> {
        let (text, digest) = text.split_once('@').map_or((text, None), |(text, digest)| (text, Some(digest)));
        let (registry, rest) = match text.split_once('/') {
            Some(("index.docker.io", rest)) => (HUB, rest),
            Some((host, rest)) if host.contains(['.', ':']) || host == "localhost" => (host, rest),
            _ => (HUB, text),
        };
        let (repository, tag) = rest.split_once(':').map_or((rest, None), |(rest, tag)| (rest, Some(tag)));
        let repository = repository.strip_prefix("library/").filter(|_| registry == HUB).unwrap_or(repository);
        ImageName { registry, repository, tag, digest }
    }

    /// Whether it is the id of a local image, which no registry knows.
    pub(super) fn is_id(self) -> bool {
        let hex = if self.repository == "sha256" { self.tag.unwrap_or_default() } else { self.repository };
        self.registry == HUB && hex.len() == 64 && hex.bytes().all(|byte| byte.is_ascii_hexdigit())
    }

    /// Whether an archive has it under this name. A digest alone identifies an image.
    pub(super) fn is(self, own: &str) -> bool {
        match self.digest {
            Some(digest) => own.rsplit('@').next() == Some(digest),
            None => self.short() == ImageName::of(own).short(),
        }
    }

    /// Returns the tag of a name that has a digest too.
    pub(super) fn without_digest(self) -> Option<ImageName<'a>> {
        self.digest.and(self.tag).map(|_| ImageName { digest: None, ..self })
    }

    /// Podman would search other registries for a short name, and skopeo refuses a tag beside a digest.
    pub(super) fn for_pull(self) -> String {
        let ImageName { registry, repository, .. } = self;
        let library = if registry == HUB && !repository.contains('/') { "library/" } else { "" };
        match self.digest {
            Some(digest) => format!("{registry}/{library}{repository}@{digest}"),
            None => format!("{registry}/{library}{repository}:{}", self.tag.unwrap_or("latest")),
        }
    }

    /// Podman puts `localhost/` before the short name of an image that it builds.
    fn short(self) -> [&'a str; 3] {
        let tag = self.tag.or(self.digest).unwrap_or("latest");
        [if self.registry == "localhost" { HUB } else { self.registry }, self.repository, tag]
    }
}

#[cfg(test)]
mod tests {
    use super::ImageName;

    #[test]
    fn each_form_names_one_registry_and_a_tag_or_a_digest() {
        for (name, whole) in [
            ("redis", "docker.io/library/redis:latest"),
            ("library/redis:7", "docker.io/library/redis:7"),
            ("index.docker.io/redis:7", "docker.io/library/redis:7"),
            ("team/app", "docker.io/team/app:latest"),
            ("redis:7@sha256:01", "docker.io/library/redis@sha256:01"),
            ("localhost/app", "localhost/app:latest"),
            ("host:5000/library/app", "host:5000/library/app:latest"),
            ("registry.example/app:1@sha256:01", "registry.example/app@sha256:01"),
        ] {
            assert_eq!(ImageName::of(name).for_pull(), whole);
        }
    }
}
