# Two Debian packages: the server, and what an author of plugins needs. cpack, or make package.
install(TARGETS switchyard RUNTIME COMPONENT server)
install(TARGETS switchyard-plugin RUNTIME COMPONENT dev)
foreach(plugin netrpc grpc raft catalog peering)
  if(TARGET ${plugin})
    install(TARGETS ${plugin} LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR}/switchyard COMPONENT server)
  endif()
endforeach()

# Paths that no prefix moves have a component of their own: only a package installs it.
set(made ${CMAKE_CURRENT_BINARY_DIR})
file(READ ${PROJECT_SOURCE_DIR}/plugins.toml settings)
string(REGEX REPLACE "\ndata_dir = \"data\" +#" "\ndata_dir = \"/var/lib/switchyard\"           #" settings "${settings}")
string(REGEX REPLACE "\nplugin_dir = \"[^\"]*\" +#" "\nplugin_dir = \"/usr/lib/switchyard\"         #" settings "${settings}")
string(REPLACE "\"data/" "\"/var/lib/switchyard/" settings "${settings}")
string(REPLACE "\"tls/" "\"/etc/switchyard/tls/" settings "${settings}")
string(REPLACE "\"trusted.pem\"" "\"/etc/switchyard/trusted.pem\"" settings "${settings}")
string(REPLACE "are relative to the directory the server is started in." "are relative to /etc/switchyard." settings
  "${settings}")
string(REPLACE "\n\n[host]" "\n# The READMEs that are named here are in /usr/share/doc/switchyard.\n\n[host]" settings "${settings}")
string(REPLACE "Prove a change with `switchyard check`."
  "Prove a change with `cd /etc/switchyard && switchyard check`." settings "${settings}")
file(WRITE ${made}/plugins.toml "${settings}")
install(FILES ${made}/plugins.toml DESTINATION /etc/switchyard COMPONENT system EXCLUDE_FROM_ALL)
install(FILES switchyard.service DESTINATION /lib/systemd/system COMPONENT system EXCLUDE_FROM_ALL)
install(FILES switchyard.socket DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/switchyard/examples COMPONENT server)

# What an operator reads, under the names by which plugins.toml and they themselves know each other.
foreach(folder host host/control host/crash host/isolate host/reload host/swap packaging
    plugins/netrpc plugins/grpc plugins/raft plugins/catalog plugins/peering)
  install(FILES ${PROJECT_SOURCE_DIR}/${folder}/README.md
    DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/switchyard/${folder} COMPONENT server)
endforeach()

find_program(GZIP gzip REQUIRED)
function(compressed from to)
  get_filename_component(folder ${to} DIRECTORY)
  file(MAKE_DIRECTORY ${folder})
  execute_process(COMMAND ${GZIP} -9nc ${from} OUTPUT_FILE ${to} COMMAND_ERROR_IS_FATAL ANY)
endfunction()
configure_file(debian/changelog ${made}/changelog @ONLY)
foreach(package switchyard switchyard-dev)
  set(component server)
  set(page switchyard)
  if(package STREQUAL switchyard-dev)
    set(component dev)
    set(page switchyard-plugin)
  endif()
  configure_file(${page}.1 ${made}/${page}.1 @ONLY)
  compressed(${made}/${page}.1 ${made}/${package}/${page}.1.gz)
  compressed(${made}/changelog ${made}/${package}/changelog.gz)
  install(FILES ${made}/${package}/${page}.1.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT ${component})
  install(FILES ${made}/${package}/changelog.gz debian/copyright
    DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/${package} COMPONENT ${component})
endforeach()

set(CPACK_GENERATOR DEB)
set(CPACK_SET_DESTDIR ON)
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_PACKAGE_VERSION ${PROJECT_VERSION})
set(CPACK_PACKAGE_CONTACT "switchyard authors <switchyard@example.org>")
set(CPACK_PACKAGE_DIRECTORY ${PROJECT_BINARY_DIR}/package)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS
  OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_ALL server system dev)
set(CPACK_COMPONENTS_GROUPING ONE_PER_GROUP)
set(CPACK_COMPONENT_SERVER_GROUP switchyard)
set(CPACK_COMPONENT_SYSTEM_GROUP switchyard)
set(CPACK_COMPONENT_DEV_GROUP switchyard-dev)

set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_SWITCHYARD_PACKAGE_NAME switchyard)
set(CPACK_DEBIAN_SWITCHYARD_PACKAGE_SECTION net)
set(CPACK_DEBIAN_SWITCHYARD_PACKAGE_DEPENDS "adduser")
set(CPACK_COMPONENT_GROUP_SWITCHYARD_DESCRIPTION "many protocols on one port, every protocol a plugin
A small server accepts connections, tells from the first byte or from TLS
ALPN which protocol each speaks, and gives it to a plugin. The plugins that
come with it speak the protocols of Consul's server port. Plugins are
replaced while the server serves.")
set(CPACK_DEBIAN_SWITCHYARD_DESCRIPTION "${CPACK_COMPONENT_GROUP_SWITCHYARD_DESCRIPTION}")
set(CPACK_DEBIAN_SWITCHYARD_PACKAGE_CONTROL_EXTRA
  ${CMAKE_CURRENT_SOURCE_DIR}/debian/conffiles ${CMAKE_CURRENT_SOURCE_DIR}/debian/postinst
  ${CMAKE_CURRENT_SOURCE_DIR}/debian/prerm ${CMAKE_CURRENT_SOURCE_DIR}/debian/postrm)
set(CPACK_DEBIAN_SWITCHYARD-DEV_PACKAGE_NAME switchyard-dev)
set(CPACK_DEBIAN_SWITCHYARD-DEV_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_SWITCHYARD-DEV_PACKAGE_RECOMMENDS "cmake, g++ | c++-compiler")
set(CPACK_DEBIAN_SWITCHYARD-DEV_PACKAGE_SUGGESTS "cargo, ninja-build, switchyard")
set(CPACK_DEBIAN_SWITCHYARD-DEV_DESCRIPTION "plugins for the switchyard server: headers and templates
Headers of the plugin ABI, a CMake package, a pkg-config file, templates in
C, C++ and Rust, examples, and switchyard-plugin, which begins a plugin and
checks a finished one. No server is needed to build against it.")
include(CPack)
