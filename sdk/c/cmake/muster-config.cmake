# find_package(muster) defines muster::muster, the shared library, and on Linux muster::static.
get_filename_component(_muster "${CMAKE_CURRENT_LIST_DIR}/../../.." ABSOLUTE)
find_package(Threads REQUIRED)

if(NOT TARGET muster::muster)
  add_library(muster::muster SHARED IMPORTED)
  set_target_properties(muster::muster PROPERTIES INTERFACE_INCLUDE_DIRECTORIES "${_muster}/include")
  if(WIN32)
    set_target_properties(muster::muster PROPERTIES
      IMPORTED_LOCATION "${_muster}/bin/muster.dll" IMPORTED_IMPLIB "${_muster}/lib/libmuster.dll.a")
  elseif(APPLE)
    set_target_properties(muster::muster PROPERTIES
      IMPORTED_LOCATION "${_muster}/lib/libmuster.1.dylib" IMPORTED_SONAME "@rpath/libmuster.1.dylib")
  else()
    set_target_properties(muster::muster PROPERTIES
      IMPORTED_LOCATION "${_muster}/lib/libmuster.so.1" IMPORTED_SONAME "libmuster.so.1")
    add_library(muster::static STATIC IMPORTED)
    set_target_properties(muster::static PROPERTIES
      IMPORTED_LOCATION "${_muster}/lib/libmuster.a" INTERFACE_INCLUDE_DIRECTORIES "${_muster}/include"
      INTERFACE_LINK_LIBRARIES "Threads::Threads;${CMAKE_DL_LIBS}")
  endif()
endif()
unset(_muster)
